// Enables, disables, tags, binds or deletes the devices that a search finds, a page in each
// request. Each device is one command, which names the revision that the search has read. So a
// device that somebody changes in between, and that may no longer match, is left alone and
// reported.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "gateway/admin/api/devices/bindings.h"
#include "gateway/admin/api/devices/descriptions.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/devices_list.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

// A deletion may read two records to free a client id, so this stays far below
// Records::kRecordReadsMax.
constexpr std::size_t kBulkCommandsMax = 500;
constexpr std::size_t kBulkFailuresMax = 100;  // listed; all are counted

// `tags` has a text for each tag to set, and null for each to remove.
std::string fault_of_tag_changes(const Json& tags) {
    if (!tags.is_object() || tags.empty()) {
        return R"(tags: must name at least one tag, as in {"site": "north", "old": null})";
    }
    Json device{{"product", "p"}, {"name", "d"}, {"tags", tags}};
    for (Json& value : device["tags"]) {
        value = value.is_null() ? Json("") : value;
    }
    const auto checked = auth::parse_device(compact_json(device));
    return checked ? "" : checked.error().message;
}

class BulkChange : public std::enable_shared_from_this<BulkChange> {
public:
    BulkChange(RecordClient& records, std::shared_ptr<const auth::Catalogue> catalogue,
               std::string verb, Json argument, io::HttpResponder responder)
        : records_(records),
          catalogue_(std::move(catalogue)),
          verb_(std::move(verb)),
          argument_(std::move(argument)),
          responder_(std::move(responder)) {}

    void begin(std::vector<Record> found, std::string next) {
        found_ = std::move(found);
        next_ = std::move(next);
        go_on();
    }

private:
    // With nothing under way, one command may wait for room as that of any request does.
    [[nodiscard]] bool may_submit() const {
        return under_way_ == 0 || (under_way_ < kBulkCommandsMax && records_.has_room());
    }

    void go_on() {
        while (at_ < found_.size() && may_submit()) {
            submit(found_[at_++]);
        }
        if (under_way_ == 0) {
            respond();
        }
    }

    void change(auth::Device& device) const {
        if (verb_.ends_with("bind")) {
            device.gateway = verb_ == "bind" ? argument_.get<std::string>() : "";
            return;
        }
        if (verb_ != "tag") {
            device.enabled = verb_ == "enable";
            return;
        }
        for (const auto& tag : argument_.items()) {
            std::erase_if(device.tags, [&tag](const auto& one) { return one.first == tag.key(); });
            if (!tag.value().is_null()) {
                device.tags.emplace_back(tag.key(), tag.value().get<std::string>());
            }
        }
        std::ranges::sort(device.tags);
    }

    // RecordClient calls back later, never from within put() or erase().
    void submit(const Record& record) {
        auto done = [self = shared_from_this(), key = record.key](
                        const RecordClient::Outcome& outcome) { self->settle(key, outcome); };
        if (verb_ == "delete") {
            ++under_way_;
            delete_device(records_, *catalogue_, record,
                          [self = shared_from_this(), key = record.key](const Deletion& deletion) {
                              const bool is_half_done =
                                  deletion.outcome.code == ResultCode::kOk && deletion.lacks_bar;
                              if (is_half_done) {
                                  self->add_failure(
                                      key, "it is deleted, but its return is not barred: ban it");
                              }
                              self->settle(key, is_half_done
                                                    ? RecordClient::Outcome{ResultCode::kNotFound}
                                                    : deletion.outcome);
                          });
            return;
        }
        const auto before = auth::decode_device(record.key, record.value);
        if (!before) {
            add_failure(record.key, "of a version this program cannot read");
            return;
        }
        auth::Device device = *before;
        change(device);
        if (device.tags.size() > auth::kTagsMax) {
            add_failure(record.key, "it would have more than 50 tags: remove some first");
        } else if (verb_.ends_with("bind")) {
            submit_binding(record, before->gateway, device);
        } else if (device != *before) {
            ++under_way_;
            const std::string value = auth::encode(device);
            records_.put({record.key, record.revision, value}, std::move(done));
        }
    }

    // An unchanged record is put too, which changes nothing, so that a repeated request completes a
    // broken one.
    void submit_binding(const Record& record, const std::string& former_gateway,
                        const auth::Device& device) {
        if (const std::string fault = fault_of_binding(device, *catalogue_); !fault.empty()) {
            add_failure(record.key, fault);
            return;
        }
        const BindingChange binding{record.key, former_gateway, device.gateway};
        auto finish = [self = shared_from_this(), binding](const RecordClient::Outcome& outcome) {
            if (outcome.code != ResultCode::kOk) {
                self->settle(binding.device, outcome);
                return;
            }
            record_binding(self->records_, binding, [self, binding](const auto& refusal) {
                if (refusal) {
                    self->add_failure(binding.device,
                                      text_under(parse_json(refusal->body), "error"));
                }
                const bool counts = !refusal && binding.gateway != binding.former_gateway;
                self->settle(binding.device, {counts ? ResultCode::kOk : ResultCode::kNotFound});
            });
        };
        if (!former_gateway.empty() || !device.gateway.empty()) {
            ++under_way_;
            const std::string value = auth::encode(device);
            records_.put({record.key, record.revision, value}, std::move(finish));
        }
    }

    void settle(const std::string& key, const RecordClient::Outcome& outcome) {
        --under_way_;
        if (outcome.code == ResultCode::kOk) {
            ++changed_;
        } else if (outcome.code == ResultCode::kConflict) {
            add_failure(key, "somebody has changed it since the search: try again");
        } else if (outcome.code != ResultCode::kNotFound) {
            add_failure(key, text_under(parse_json(refusal_of(outcome).body), "error"));
        }
        go_on();
    }

    void add_failure(const std::string& key, const std::string& why) {
        if (++failed_ <= kBulkFailuresMax) {
            failures_.push_back(Json{{"key", key}, {"error", why}});
        }
    }

    void respond() {
        Json body{{"matched", found_.size()},
                  {"changed", changed_},
                  {"unchanged", found_.size() - changed_ - failed_},
                  {"failed", failed_},
                  {"failures", failures_}};
        if (!next_.empty()) {
            body["next"] = next_;
        }
        io::HttpResponse response = ok(body);
        response.notes = {{"changed", std::to_string(changed_)},
                          {"failed", std::to_string(failed_)}};
        if (!found_.empty()) {
            response.notes.emplace_back("first", found_.front().key);
            response.notes.emplace_back("last", found_.back().key);
        }
        if (verb_ == "bind") {
            response.notes.emplace_back("gateway", argument_.get<std::string>());
        } else if (verb_ == "tag") {
            response.notes.emplace_back("tags", changes_of(Json::object(), argument_));
        }
        responder_.respond(std::move(response));
    }

    RecordClient& records_;
    std::shared_ptr<const auth::Catalogue> catalogue_;
    std::string verb_;  // the last level of the route
    Json argument_;     // the tags, or the gateway
    io::HttpResponder responder_;
    std::vector<Record> found_;
    std::string next_;
    std::size_t at_ = 0;  // in `found_`
    std::size_t under_way_ = 0;
    std::size_t changed_ = 0;
    std::size_t failed_ = 0;
    Json::array_t failures_;
};

void change_found_devices(RecordClient& records, Questions* questions, DeviceFilter filter,
                          const std::shared_ptr<const auth::Catalogue>& catalogue, Call& call) {
    const std::string verb(call.route->segments.back());
    const Json body = call.request.body.empty() ? Json::object() : parse_json(call.request.body);
    const std::string key = verb == "tag" ? "tags" : verb == "bind" ? "gateway" : "";
    const Json argument = body.is_object() ? body.value(key, Json()) : Json();
    const std::string gateway = verb == "bind" ? text_under(body, "gateway") : "";
    std::string fault = fault_of_selection(call, filter);
    if (fault.empty() && (!body.is_object() || body.size() != (key.empty() ? 0U : 1U) ||
                          (verb == "bind" && !auth::parse_device_key(gateway)))) {
        fault = verb == "tag"    ? R"(the body must be {"tags": {…}})"
                : verb == "bind" ? R"(the body must be {"gateway": "PRODUCT/DEVICE"})"
                                 : "the body must be empty or {}: the query selects the devices";
    }
    if (fault.empty() && verb == "tag") {
        fault = fault_of_tag_changes(argument);
    }
    if (!fault.empty()) {
        call.responder.respond(error(400, fault));
        return;
    }
    filter.max = call.request.query_value("max") ? filter.max : kDevicePageMax;
    auto change = [&records, catalogue, verb, argument, gateway](
                      std::vector<Record> found, std::string next, io::HttpResponder responder) {
        check_gateway(records, gateway,
                      [&records, catalogue, verb, argument, page = std::move(found),
                       next = std::move(next), to = std::move(responder)](auto refusal) mutable {
                          if (refusal) {
                              to.respond(std::move(*refusal));
                              return;
                          }
                          std::make_shared<BulkChange>(records, catalogue, verb, argument,
                                                       std::move(to))
                              ->begin(std::move(page), std::move(next));
                      });
    };
    list_devices(records, questions, std::move(filter), call, std::move(change));
}

}  // namespace

// A condition that is misspelled, or empty because a script's variable was, would select too much.
std::string fault_of_selection(const Call& call, const DeviceFilter& filter) {
    const std::vector<std::string> parts =
        absl::StrSplit(call.request.query, '&', absl::SkipEmpty());
    for (const std::string& part : parts) {
        const std::string key = part.substr(0, part.find('='));
        if (std::ranges::count(call.route->query_keys, std::string_view{key}) == 0) {
            return concat("the query has the unknown key '", first_words(key, 64), "'");
        }
        const std::string value = call.request.query_value(key).value_or("");
        if (key != "after" && value.find_first_not_of(' ') == std::string::npos) {
            return key + " is empty or wrongly encoded: give it a value, or leave it out";
        }
    }
    const bool selects = !filter.prefix.empty() || filter.has_conditions();
    return selects || call.request.query_value("all") == "true"
               ? ""
               : "say which devices are meant, as with ?product=NAME, or add ?all=true";
}

void DevicesApi::add_bulk_routes(Routes& routes) {
    const Handler bulk = with_documents(directory_, [this](Call& call) {
        if (auto filter = filter_of(call)) {
            change_found_devices(records_, questions_, std::move(*filter), directory_.catalogue(),
                                 call);
        }
    });
    constexpr Right kEdit = changes(Area::kDevices);
    // clang-format off
#define CAUSEWAY_SELECTION \
    "?product prefix search tag:[text] reported:[text] desired:[text] shadow enabled:bool " \
    "online:bool seen:bool seen_since not_seen_since expires_within issuer gateway all:bool " \
    "after max:1..1000"
    routes.define("DevicesChanged",
        "{matched!:int changed!:int unchanged!:int failed!:int failures!:[{key! error!}] next}");
    routes.describe(kBulkDescriptions);
    routes.add("reference/device-api.md", {
        {"POST /v1/devices/disable" CAUSEWAY_SELECTION, kEdit, bulk, "Disable many devices",
         "DevicesChanged", "{}"},
        {"POST /v1/devices/enable" CAUSEWAY_SELECTION, kEdit, bulk, "Enable many devices",
         "DevicesChanged", "{}"},
        {"POST /v1/devices/tag" CAUSEWAY_SELECTION, kEdit, bulk, "Tag many devices",
         "DevicesChanged", "{tags!:{...}}"},
        {"POST /v1/devices/bind" CAUSEWAY_SELECTION, kEdit, bulk, "Bind many devices to a gateway",
         "DevicesChanged", "{gateway!}"},
        {"POST /v1/devices/unbind" CAUSEWAY_SELECTION, kEdit, bulk, "Unbind many devices",
         "DevicesChanged", "{}"},
        {"POST /v1/devices/delete" CAUSEWAY_SELECTION, kEdit, bulk, "Delete many devices",
         "DevicesChanged", "{}"},
    });
#undef CAUSEWAY_SELECTION
    // clang-format on
}

}  // namespace causeway::api
