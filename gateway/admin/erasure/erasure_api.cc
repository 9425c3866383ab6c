#include "gateway/admin/erasure/erasure_api.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <absl/strings/str_join.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/message/usage.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/devices_list.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/erasure/descriptions.h"
#include "gateway/admin/erasure/not_reached.h"
#include "gateway/admin/erasure/sweep.h"

namespace causeway::erasure {
namespace {

using api::Json;
using Outcome = api::RecordClient::Outcome;

// One request. Its steps are in the order of the public methods. The records go late, so that a
// search finds the devices again after an interruption.
class Erasure : public std::enable_shared_from_this<Erasure> {
public:
    struct Wanted {
        std::vector<Record> devices;  // A revision of kNoRecord: the device has no record.
        std::string next;
        bool at_once = false;
        bool is_search = false;
    };
    Erasure(const ErasureApi::Parts& parts, api::RecordClient& records, Wanted wanted,
            io::HttpResponder responder)
        : parts_(parts),
          records_(records),
          wanted_(std::move(wanted)),
          responder_(std::move(responder)) {}

    // A name may have a slash, and the sets would take all that is below a key for the device's.
    // The sets are asked one after the other.
    void look_for_devices_below() {
        if (sets_asked_ == records_.sets().size()) {
            disable();
            return;
        }
        const GroupId set = records_.sets()[sets_asked_++];
        const auto all = after_all(1, then(&Erasure::look_for_devices_below));
        for (const Record& record : wanted_.devices) {
            all->expect_another();
            records_.scan(set, {record.key + "/", true, {}, 1},
                          [this, all, set, &record](const RecordsFound* found) {
                              note_devices_below(record.key, set, found);
                              all->arrive();
                          });
        }
        all->arrive();
    }

    // A device that is disabled leaves nothing new behind the sweep.
    void disable() {
        const auto all = after_all(1, then(&Erasure::look_for_namesakes));
        for (Record& record : wanted_.devices) {
            if (failures_.contains(record.key)) {
                continue;
            }
            auto device = auth::decode_device(record.key, record.value);
            devices_.push_back({record.key, device ? device->client_id : "", true});
            if (!device || !std::exchange(device->enabled, false)) {
                continue;
            }
            record.value = auth::encode(*device);
            all->expect_another();
            records_.put({record.key, record.revision, record.value},
                         [this, all, &record](const Outcome& outcome) {
                             if (outcome.code == ResultCode::kOk) {
                                 record.revision = outcome.revision;
                             }
                             // A full set takes no change, but it does take the deletion.
                             if (outcome.code != ResultCode::kQuotaExceeded &&
                                 (outcome.code != ResultCode::kOk || outcome.revision == 0)) {
                                 leave_out(record.key, outcome);
                             }
                             all->arrive();
                         });
        }
        all->arrive();
    }

    // Asks one product after the other whether it has devices of the same names.
    void look_for_namesakes() {
        constexpr std::size_t kLookupsMax = 50'000;
        const auto catalogue = parts_.directory.catalogue();
        const auto product = catalogue->products.upper_bound(last_product_);
        const bool is_too_much = catalogue->products.size() * devices_.size() > kLookupsMax;
        if (devices_.empty()) {
            list_streams();
        } else if (product == catalogue->products.end() || is_too_much) {
            for (ErasedDevice& device : devices_) {
                device.name_is_unique = device.name_is_unique && !is_too_much;
            }
            sweep(&Erasure::ask_for_scrub);
        } else {
            look_in(last_product_ = product->first);
        }
    }

    // From here on the bytes will leave the files, even if this node dies.
    void ask_for_scrub() { ask_scrubber(false, &Erasure::delete_records); }

    void delete_records() {
        const auto all = after_all(1, then(&Erasure::sweep_again));
        for (const Record& record : wanted_.devices) {
            if (record.revision == kNoRecord || failures_.contains(record.key)) {
                continue;
            }
            all->expect_another();
            api::delete_device(records_, *parts_.directory.catalogue(), record,
                               [this, all, &record](const api::Deletion& deletion) {
                                   note_deletion(record.key, deletion);
                                   all->arrive();
                               });
        }
        all->arrive();
    }

    // A will may have been on its way, and the deletion has ended commands.
    void sweep_again() {
        removed_.rules_left.clear();
        has_deleted_ = true;
        sweep(&Erasure::forget_in_memory);
    }

    void forget_in_memory() {
        Json ids = Json::array();
        for (const ErasedDevice& device : devices_) {
            ids.push_back(to_base64(device.key));
            ids.push_back(to_base64(device.client_id));
        }
        parts_.questions.ask_all("device-forget", Json{{"ids", std::move(ids)}}.dump(),
                                 [self = shared_from_this()](const auto& /*said*/) {
                                     self->ask_scrubber(self->wanted_.at_once,
                                                        &Erasure::list_streams);
                                 });
    }

    void list_streams() {
        parts_.streams.catalog.list(
            [self = shared_from_this()](partitions::Fault fault, const auto& streams) {
                self->respond(fault == partitions::Fault::kNone ? &streams : nullptr);
            });
    }

private:
    using Step = void (Erasure::*)();

    absl::AnyInvocable<void()> then(Step step) {
        return [self = shared_from_this(), step] { (self.get()->*step)(); };
    }

    void leave_out(const std::string& key, const Outcome& outcome) {
        const Outcome told = outcome.code == ResultCode::kOk ? Outcome() : outcome;
        const io::HttpResponse refusal = api::refusal_of(told);
        failure_status_ = refusal.status;
        failures_[key] = api::text_under(api::parse_json(refusal.body), "error");
        std::erase_if(devices_, [&key](const ErasedDevice& device) { return device.key == key; });
    }

    void note_devices_below(const std::string& key, GroupId set, const RecordsFound* found) {
        if (found == nullptr) {
            failure_status_ = 503;
            failures_[key] = concat("it is not erased, because set ", set.value(),
                                    " does not answer: repeat it");
        } else if (!found->records.empty()) {
            failure_status_ = 409;
            failures_[key] = concat("it is not erased, because the data of the device ",
                                    found->records.front().key,
                                    " would go with it: erase or delete that one first");
        }
    }

    void note_deletion(const std::string& key, const api::Deletion& deletion) {
        revoked_ += deletion.revoked;
        barred_ += deletion.barred ? 1 : 0;
        if (deletion.outcome.code == ResultCode::kOk) {
            ++deleted_;
            if (deletion.lacks_bar) {
                failures_[key] = "it is erased, but its return is not barred: ban it";
            }
        } else if (deletion.outcome.code != ResultCode::kNotFound) {
            leave_out(key, deletion.outcome);
        }
    }

    void look_in(const std::string& product) {
        const auto all = after_all(1, then(&Erasure::look_for_namesakes));
        for (ErasedDevice& device : devices_) {
            const std::string key = concat(product, "/", member_in(device.key));
            if (device.name_is_unique &&
                std::ranges::count(devices_, key, &ErasedDevice::key) == 0) {
                all->expect_another();
                records_.find(key, [all, &device](const RecordsFound* found) {
                    device.name_is_unique = found != nullptr && found->records.empty();
                    all->arrive();
                });
            }
        }
        all->arrive();
    }

    void sweep(Step next) {
        sweep_sets(parts_.streams.sets, devices_, removed_,
                   [self = shared_from_this(), next](const std::vector<GroupId>& missing) {
                       if (missing.empty()) {
                           self->then(next)();
                       } else {
                           self->give_up(concat("set ", missing.front().value(), " has no leader"));
                       }
                   });
    }

    void ask_scrubber(bool at_once, Step next) {
        parts_.scrubber.ask_all_nodes(
            at_once,
            [self = shared_from_this(), next](const node::Answer& answer, std::uint64_t due_ms) {
                if (!answer.ok) {
                    self->give_up(answer.message);
                    return;
                }
                self->scrub_ = {{"erasure", answer.outcome.version}, {"due_ms", due_ms}};
                self->then(next)();
            });
    }

    // No search finds a device whose record is gone, so the answer names each of them.
    void give_up(const std::string& why) {
        if (!has_deleted_ || !wanted_.is_search) {
            responder_.respond(api::retry_in_a_second(
                concat("the erasure is not finished, because ", why, ": repeat it")));
            return;
        }
        for (const ErasedDevice& device : devices_) {
            failures_[device.key] =
                concat("it is not finished, because ", why, ": erase it by name");
        }
        respond(nullptr);
    }

    void respond(const std::vector<partitions::StreamPtr>* streams) {
        const std::size_t matched = wanted_.devices.size();
        Json body{{"matched", matched},
                  {"erased", matched - failures_.size()},
                  {"failed", failures_.size()},
                  {"failures", Json::array()},
                  {"removed",
                   {{"records", deleted_},
                    {"sessions", removed_.sessions},
                    {"retained", removed_.retained},
                    {"rule_keys", removed_.rule_keys},
                    {"job_rows", removed_.job_rows}}},
                  {"revoked", revoked_},
                  {"barred", barred_},
                  {"not_reached",
                   not_reached(streams, removed_.rules_left, parts_.node.clock().wall_ms())}};
        body.update(scrub_);
        for (const auto& [key, why] : failures_) {
            body["failures"].push_back({{"key", key}, {"error", why}});
        }
        if (!wanted_.next.empty()) {
            body["next"] = wanted_.next;
        }
        io::HttpResponse response = wanted_.is_search || failures_.empty()
                                        ? api::ok(body)
                                        : api::error(failure_status_, failures_.begin()->second);
        response.notes = {{"erased", std::to_string(matched - failures_.size())},
                          {"failed", std::to_string(failures_.size())}};
        responder_.respond(std::move(response));
    }

    ErasureApi::Parts parts_;
    api::RecordClient& records_;
    Wanted wanted_;
    io::HttpResponder responder_;
    std::vector<ErasedDevice> devices_;  // that have not failed
    std::map<std::string, std::string> failures_;
    int failure_status_ = 507;  // of a single device
    std::size_t sets_asked_ = 0;
    std::string last_product_;
    Removed removed_;
    Json scrub_ = Json::object();
    std::size_t deleted_ = 0;
    std::size_t revoked_ = 0;
    std::size_t barred_ = 0;
    bool has_deleted_ = false;
};

}  // namespace

ErasureApi::ErasureApi(const Parts& parts, api::Routes& routes) : parts_(parts) {
    records_.attach(&parts_.streams.sets, &parts_.node.keys());
    const auto use = [this](void (ErasureApi::*method)(api::Call&, bool)) {
        const auto handle = [this, method](api::Call& call, api::JsonFields& body) {
            const bool at_once = body.flag("now");
            if (parts_.directory.level() < kLevelOfErasure) {
                call.responder.respond(api::error(409, needs_level("erasure")));
            } else if (!api::refuse_problem(body, call.responder)) {
                (this->*method)(call, at_once);
            }
        };
        return api::with_documents(parts_.directory, api::with_body(handle));
    };
    constexpr api::Right kEdit = api::changes(api::Area::kDevices);
    // clang-format off
    routes.define("DevicesErased",
        "{matched!:int erased!:int failed!:int failures!:[{key! error!}] "
        "removed!:{records!:int sessions!:int retained!:int rule_keys!:int job_rows!:int} "
        "revoked!:int barred!:int erasure:int due_ms:int "
        "not_reached!:[{what! name until! ends_ms:int}] next}");
    routes.describe(kErasureDescriptions);
    routes.add("reference/device-api.md", {
        {"POST /v1/devices/{product}/{device}/erase", kEdit, use(&ErasureApi::erase_one),
         "Erase a device", "DevicesErased", "{now:bool}"},
        {"POST /v1/devices/erase?product prefix search tag:[text] reported:[text] desired:[text] "
         "shadow enabled:bool online:bool seen:bool seen_since not_seen_since expires_within "
         "issuer gateway all:bool after max:1..1000", kEdit, use(&ErasureApi::erase_found),
         "Erase many devices", "DevicesErased", "{now:bool}"},
    });
    // clang-format on
}

void ErasureApi::erase_one(api::Call& call, bool at_once) {
    const std::string key = io::percent_decode(absl::StrJoin(call.names, "/")).value_or("");
    if (!auth::parse_device_key(key)) {
        call.responder.respond(api::error(404, "a device's name has 1 to 128 bytes of UTF-8"));
        return;
    }
    records_.find(key, [this, key, at_once,
                        to = std::move(call.responder)](const RecordsFound* found) mutable {
        if (found == nullptr) {
            to.respond(api::unavailable());
        } else if (found->records.empty() &&
                   parts_.directory.catalogue()->product(owner_in(key)) == nullptr) {
            // Otherwise any two levels could be named, and all below them would be cleared.
            to.respond(api::error(404, concat("there is no product ", owner_in(key))));
        } else {
            const Record record =
                found->records.empty() ? Record{key, kNoRecord, {}} : found->records.front();
            std::make_shared<Erasure>(parts_, records_,
                                      Erasure::Wanted{{record}, {}, at_once, false}, std::move(to))
                ->look_for_devices_below();
        }
    });
}

void ErasureApi::erase_found(api::Call& call, bool at_once) {
    auto filter = api::device_filter_of(call.request, call.who, *parts_.directory.catalogue(),
                                        parts_.node.clock().wall_ms());
    if (!filter) {
        call.responder.respond(filter.error().response());
        return;
    }
    if (const std::string fault = api::fault_of_selection(call, *filter); !fault.empty()) {
        call.responder.respond(api::error(400, fault));
        return;
    }
    filter->max = std::min(call.request.query_value("max") ? filter->max : api::kDevicePageMax,
                           EraseDevices::kDevicesMax);
    api::list_devices(
        records_, &parts_.questions, std::move(*filter), call,
        [this, at_once](std::vector<Record> found, std::string next, io::HttpResponder responder) {
            std::make_shared<Erasure>(
                parts_, records_, Erasure::Wanted{std::move(found), std::move(next), at_once, true},
                std::move(responder))
                ->look_for_devices_below();
        });
}

}  // namespace causeway::erasure
