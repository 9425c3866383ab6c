// A page is filled in rounds. Each reads a bounded part of every set, drops what the search does
// not match, and asks the gateways about the rest. So no thread is held for long. The sets test the
// conditions on shadows. Tags are tested here, because a set cannot open a sealed record.
#include "gateway/admin/api/devices_list.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "gateway/access/auth/device.h"
#include "gateway/admin/api/devices_api.h"
#include "gateway/admin/api/questions.h"

namespace causeway::api {
namespace {

constexpr std::size_t kDevicesOfASetMin = 50;  // that a round of a search reads
constexpr std::size_t kDeviceClientIdsMax = 5;

// A page without a part of the devices would look complete to who reads on behind it.
io::HttpResponse no_devices_of(GroupId set, CallError why) {
    if (why != CallError::kUpgrading) {
        return retry_in_a_second(concat("set ", set.value(), " does not answer: try again"));
    }
    return Error{503, "upgrading",
                 concat("the leader of set ", set.value(),
                        " is older than version 1.19, and cannot search shadows: try again when "
                        "all nodes are upgraded")}
        .response();
}

// The result of a read without conditions, in which every device matches.
Called<shadow::SearchSlice> device_slice_of(RecordsFound* found) {
    if (found == nullptr) {
        return tl::unexpected(CallError::kUnavailable);
    }
    shadow::SearchSlice slice{{}, found->more};
    for (Record& record : found->records) {
        slice.devices.push_back({std::move(record), true});
    }
    return slice;
}

class DeviceListing : public std::enable_shared_from_this<DeviceListing> {
public:
    DeviceListing(RecordClient& records, Questions* questions, DeviceFilter filter,
                  io::HttpResponder responder)
        : records_(records),
          questions_(questions),
          filter_(std::move(filter)),
          responder_(std::move(responder)) {}

    void begin_round(std::string after) {
        after_ = std::move(after);
        round_.clear();
        round_end_.clear();
        chosen_.clear();
        sets_ = records_.sets().size();
        read_set(0);
    }

private:
    using ClientIds = std::map<std::string, std::set<std::string>>;  // by device
    struct Chosen {
        shadow::ExaminedDevice device;
        bool disabled = false;  // known only if the filter needs records
    };
    struct Counted {
        std::uint64_t all = 0;
        std::uint64_t online = 0;
        std::uint64_t disabled = 0;
    };

    void read_set(std::size_t index);
    void take_slice(std::size_t index, GroupId set, Called<shadow::SearchSlice> slice);
    void choose();
    void ask_gateways();
    [[nodiscard]] ClientIds hear(const std::vector<NodeSays>& all);
    void end_round(const ClientIds& connected);
    // `client_ids` is null for a device that is offline.
    void add_to_page(const shadow::ExaminedDevice& device, const std::set<std::string>* client_ids);
    void respond();

    RecordClient& records_;
    Questions* questions_;
    DeviceFilter filter_;
    io::HttpResponder responder_;
    std::string after_;
    std::size_t sets_ = 0;  // when the round began
    std::vector<shadow::ExaminedDevice> round_;
    std::string round_end_;  // there may be more behind this key; empty: there is nothing
    std::vector<Chosen> chosen_;
    Json::array_t page_;
    std::map<std::string, Counted> counts_;
    std::size_t examined_ = 0;
    std::size_t rounds_ = 0;
    std::set<std::string> missing_nodes_;
};

void DeviceListing::read_set(std::size_t index) {
    const std::vector<GroupId>& sets = records_.sets();
    // Slices from before and after a split would have a device twice, or not at all.
    if (sets.size() != sets_) {
        begin_round(after_);
        return;
    }
    if (index == sets.size()) {
        choose();
        return;
    }
    const GroupId set = sets[index];
    const auto max = static_cast<std::uint32_t>(
        filter_.searches() ? std::max(kDevicePageMax / sets.size(), kDevicesOfASetMin)
                           : filter_.max);
    if (filter_.state.empty()) {
        records_.scan(set, {filter_.prefix, true, after_, max},
                      [self = shared_from_this(), index, set](RecordsFound* found) {
                          self->take_slice(index, set, device_slice_of(found));
                      });
    } else {
        records_.search(set, {filter_.prefix, after_, max, filter_.shadow_name, filter_.state},
                        [self = shared_from_this(), index, set](Called<shadow::SearchSlice> slice) {
                            self->take_slice(index, set, std::move(slice));
                        });
    }
}

void DeviceListing::take_slice(std::size_t index, GroupId set, Called<shadow::SearchSlice> slice) {
    if (!slice) {
        responder_.respond(no_devices_of(set, slice.error()));
        return;
    }
    if (slice->more && !slice->devices.empty()) {
        const std::string& last = slice->devices.back().record.key;
        round_end_ = round_end_.empty() ? last : std::min(round_end_, last);
    }
    for (shadow::ExaminedDevice& device : slice->devices) {
        round_.push_back(std::move(device));
    }
    read_set(index + 1);
}

// Effect: chooses the matching devices, in order, as far as the round knows those of all sets.
void DeviceListing::choose() {
    std::sort(round_.begin(), round_.end(),
              [](const auto& a, const auto& b) { return a.record.key < b.record.key; });
    const std::size_t room =
        filter_.count || filter_.online.has_value() ? kDevicePageMax : filter_.max - page_.size();
    const bool decodes = filter_.needs_records() || !filter_.words.empty();
    for (shadow::ExaminedDevice& one : round_) {
        const Record& record = one.record;
        if (!round_end_.empty() && record.key > round_end_) {
            break;
        }
        if (chosen_.size() == room) {
            round_end_ = chosen_.back().device.record.key;
            break;
        }
        ++examined_;
        if (!one.matches) {
            continue;
        }
        const auto device = decodes ? auth::decode_device(record.key, record.value) : std::nullopt;
        if (!device && filter_.needs_records()) {
            responder_.respond(error(409, concat("the record of ", record.key,
                                                 " is of a version this program cannot read: ask "
                                                 "a newer node, or delete the device")));
            return;
        }
        if (filter_.selects(record.key, device)) {
            chosen_.push_back({std::move(one), device && !device->enabled});
        }
    }
    if (filter_.presence && questions_ != nullptr && !chosen_.empty()) {
        ask_gateways();
    } else {
        end_round({});
    }
}

void DeviceListing::ask_gateways() {
    Json keys = Json::array();
    for (const Chosen& one : chosen_) {
        keys.push_back(to_base64(one.device.record.key));
    }
    questions_->ask_all("device-find", Json{{"ids", std::move(keys)}}.dump(),
                        [self = shared_from_this()](const std::vector<NodeSays>& all) {
                            self->end_round(self->hear(all));
                        });
}

DeviceListing::ClientIds DeviceListing::hear(const std::vector<NodeSays>& all) {
    ClientIds connected;
    for (const NodeSays& says : all) {
        try {
            for (auto& [key, ids] :
                 parse_json(says.text.value_or("{}")).at("devices").get<ClientIds>()) {
                connected[key].merge(ids);
            }
        } catch (const Json::exception&) {
            missing_nodes_.insert(says.node);
        }
    }
    return connected;
}

void DeviceListing::end_round(const ClientIds& connected) {
    for (const Chosen& one : chosen_) {
        if (page_.size() == filter_.max) {
            round_end_ = page_.back().value("key", "");
            break;
        }
        const std::string& key = one.device.record.key;
        const auto ids = connected.find(key);
        const bool online = ids != connected.end();
        if (filter_.online.value_or(online) != online) {
            continue;
        }
        if (filter_.count) {
            Counted& counts = counts_[key.substr(0, key.find('/'))];
            ++counts.all;
            counts.online += online ? 1 : 0;
            counts.disabled += one.disabled ? 1 : 0;
        } else {
            add_to_page(one.device, online ? &ids->second : nullptr);
        }
    }
    const bool has_done_enough =
        examined_ >= kDevicesExaminedMax || (filter_.searches() && ++rounds_ >= kDeviceRoundsMax);
    // Each further round would wait for a silent node again.
    if (!round_end_.empty() && page_.size() < filter_.max && !has_done_enough &&
        missing_nodes_.empty()) {
        begin_round(round_end_);
    } else {
        respond();
    }
}

void DeviceListing::add_to_page(const shadow::ExaminedDevice& device,
                                const std::set<std::string>* client_ids) {
    Json& json = page_.emplace_back(device_json(device.record));
    if (filter_.presence) {
        json["online"] = client_ids != nullptr;
    }
    if (client_ids != nullptr) {
        Json::array_t some(client_ids->begin(), client_ids->end());
        some.resize(std::min(some.size(), kDeviceClientIdsMax));
        json["client_ids"] = std::move(some);
    }
    for (std::size_t i = 0; i < std::min(device.values.size(), filter_.state.size()); ++i) {
        json["matched"][filter_.state[i].dotted_path()] = parse_json(device.values[i]);
    }
}

void DeviceListing::respond() {
    Json body{{"devices", std::move(page_)}};
    if (filter_.count) {
        body["counts"] = Json::array();
    }
    for (const auto& [product, counts] : counts_) {
        Json row{{"product", product}, {"all", counts.all}, {"disabled", counts.disabled}};
        if (filter_.presence) {
            row["online"] = counts.online;
        }
        body["counts"].push_back(std::move(row));
    }
    if (!round_end_.empty()) {
        body["next"] = round_end_;
    }
    if (filter_.searches()) {
        body["examined"] = examined_;
        // An older node ignores parameters that it does not know. Clients tell that by this member.
        body["conditions"] = filter_.tags.size() + filter_.state.size();
    }
    if (!missing_nodes_.empty()) {
        body["missing_nodes"] = missing_nodes_;
    }
    responder_.respond(ok(body));
}

}  // namespace

void list_devices(RecordClient& records, Questions* questions, DeviceFilter filter, Call& call) {
    std::make_shared<DeviceListing>(records, questions, std::move(filter),
                                    std::move(call.responder))
        ->begin_round(call.request.query_value("after").value_or(""));
}

}  // namespace causeway::api
