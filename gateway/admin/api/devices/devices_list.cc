// A page is filled in rounds. Each reads a bounded part of every set, drops what the search does
// not match, and asks the gateways about the rest. So no thread is held for long. The sets test the
// conditions on shadows. Tags are tested here, because a set cannot open a sealed record.
#include "gateway/admin/api/devices/devices_list.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/io/clock.h"
#include "gateway/access/auth/device.h"
#include "gateway/admin/api/devices/certificate_end.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/nodes/questions.h"

namespace causeway::api {
namespace {

constexpr std::size_t kDevicesOfASetMin = 50;  // that a round of a search reads
constexpr std::size_t kDeviceClientIdsMax = 5;

// A page without a part of the devices would look complete to who reads on behind it.
io::HttpResponse no_devices_of(GroupId set) {
    return retry_in_a_second(concat("set ", set.value(), " does not answer: try again"));
}

// What the gateways say about the connections of some devices.
struct DevicePresence {
    using ClientIds = std::map<std::string, std::set<std::string>>;  // by device

    ClientIds connected;
    std::set<std::string> missing_nodes;
};

DevicePresence device_presence_in(const std::vector<NodeSays>& all) {
    DevicePresence presence;
    for (const NodeSays& says : all) {
        try {
            for (auto& [key, ids] : parse_json(says.text.value_or("{}"))
                                        .at("devices")
                                        .get<DevicePresence::ClientIds>()) {
                presence.connected[key].merge(ids);
            }
        } catch (const Json::exception&) {
            presence.missing_nodes.insert(says.node);
        }
    }
    return presence;
}

// `encoded_keys` are in base64. With null `questions` or no keys, `take` is called at once.
void ask_device_presence(Questions* questions, Json::array_t encoded_keys,
                         absl::AnyInvocable<void(const DevicePresence&)> take,
                         std::string_view question = "device-find") {
    if (questions == nullptr || encoded_keys.empty()) {
        take(DevicePresence());
        return;
    }
    questions->ask_all(question, Json{{"ids", std::move(encoded_keys)}}.dump(),
                       [told = std::move(take)](const std::vector<NodeSays>& all) mutable {
                           told(device_presence_in(all));
                       });
}

// `presence` is null if the gateways were not asked.
Json examined_device_json(const shadow::ExaminedDevice& device, const DevicePresence* presence) {
    Json json = device_json(device.record);
    std::uint64_t last_seen_s = device.last_seen_s;
    if (presence != nullptr) {
        const auto ids = presence->connected.find(device.record.key);
        json["online"] = ids != presence->connected.end();
        if (ids != presence->connected.end()) {
            Json::array_t some(ids->second.begin(), ids->second.end());
            some.resize(std::min(some.size(), kDeviceClientIdsMax));
            json["client_ids"] = std::move(some);
            last_seen_s = std::max(last_seen_s, io::SystemClock().wall_ms() / 1000);
        }
    }
    json["last_seen_ms"] = last_seen_s == 0 ? Json() : Json(last_seen_s * 1000);
    if (const auto decoded = auth::decode_device(device.record.key, device.record.value)) {
        if (const auto ends_s = certificate_end_of(device, *decoded)) {
            json["certificate_ends_s"] = *ends_s;
        }
    }
    return json;
}

// A record that cannot be decoded has no tag.
bool is_within(const access::Scope& scope, const Record& record) {
    const std::string_view product = std::string_view(record.key).substr(0, record.key.find('/'));
    if (scope.tag.empty() || !scope.has_product(product)) {
        return scope.empty() || scope.has_product(product);
    }
    const auto device = auth::decode_device(record.key, record.value);
    return device && scope.holds(product, device->tags);
}

// Where a list goes on behind `after`, if it skips the products outside the scope; nullopt: at its
// end.
std::optional<std::string> next_place_in(const access::Scope& scope, const std::string& after) {
    std::optional<std::string> place = scope.empty() ? std::optional(after) : std::nullopt;
    for (const std::string& product : scope.products) {
        const std::string first = product + "/";
        if (after.starts_with(first)) {
            return after;
        }
        if (after < first) {
            place = std::min(place.value_or(first), first);
        }
    }
    return place;
}

class DeviceListing : public std::enable_shared_from_this<DeviceListing> {
public:
    DeviceListing(RecordClient& records, Questions* questions, DeviceFilter filter,
                  io::HttpResponder responder, TakeDevices take)
        : records_(records),
          questions_(questions),
          filter_(std::move(filter)),
          responder_(std::move(responder)),
          take_(std::move(take)) {}

    void begin_round(const std::string& after) {
        const auto place = next_place_in(filter_.scope, after);
        after_ = place.value_or("");
        round_.clear();
        round_end_.clear();
        chosen_.clear();
        sets_ = records_.sets().size();
        read_set(place ? 0 : sets_);
    }

private:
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
    void end_round(const DevicePresence& presence);
    void add_to_page(const shadow::ExaminedDevice& device, const DevicePresence& presence);
    void respond();
    void hand_over();

    RecordClient& records_;
    Questions* questions_;
    DeviceFilter filter_;
    io::HttpResponder responder_;
    TakeDevices take_;  // null: the page is the answer
    std::string after_;
    std::size_t sets_ = 0;  // when the round began
    std::vector<shadow::ExaminedDevice> round_;
    std::string round_end_;  // there may be more behind this key; empty: there is nothing
    std::string last_examined_;
    std::vector<Chosen> chosen_;
    std::vector<Record> found_;
    Json::array_t page_;  // the same devices, unless `take_` gets them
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
    records_.search(set, {filter_.prefix, after_, max, filter_.shadow_name, filter_.state},
                    [self = shared_from_this(), index, set](Called<shadow::SearchSlice> slice) {
                        self->take_slice(index, set, std::move(slice));
                    });
}

void DeviceListing::take_slice(std::size_t index, GroupId set, Called<shadow::SearchSlice> slice) {
    if (!slice) {
        responder_.respond(no_devices_of(set));
        return;
    }
    if (slice->more && !slice->devices.empty()) {
        const std::string& last = slice->devices.back().record.key;
        round_end_ = round_end_.empty() ? last : std::min(round_end_, last);
    }
    std::ranges::move(slice->devices, std::back_inserter(round_));
    read_set(index + 1);
}

// Effect: chooses the matching devices, in order, as far as the round knows those of all sets.
void DeviceListing::choose() {
    std::sort(round_.begin(), round_.end(),
              [](const auto& a, const auto& b) { return a.record.key < b.record.key; });
    // A search looks for one more than the page holds, to know whether there is a next page.
    const std::size_t wanted = filter_.max - found_.size() + (filter_.searches() ? 1 : 0);
    const std::size_t room = filter_.count || filter_.selects_by_presence()
                                 ? kDevicePageMax
                                 : std::min(wanted, kDevicePageMax);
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
        if (!is_within(filter_.scope, record)) {
            continue;
        }
        ++examined_;
        last_examined_ = record.key;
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
        if (filter_.selects(one, device)) {
            chosen_.push_back({std::move(one), device && !device->enabled});
        }
    }
    if (filter_.presence) {
        ask_gateways();
    } else {
        end_round({});
    }
}

void DeviceListing::ask_gateways() {
    Json::array_t keys;
    keys.reserve(chosen_.size());
    for (const Chosen& one : chosen_) {
        keys.emplace_back(to_base64(one.device.record.key));
    }
    ask_device_presence(
        questions_, std::move(keys),
        [self = shared_from_this()](const DevicePresence& presence) { self->end_round(presence); });
}

void DeviceListing::end_round(const DevicePresence& presence) {
    missing_nodes_.insert(presence.missing_nodes.begin(), presence.missing_nodes.end());
    bool overflows = false;
    for (const Chosen& one : chosen_) {
        const std::string& key = one.device.record.key;
        const bool online = presence.connected.contains(key);
        if (!filter_.selects_presence(online, one.device.last_seen_s)) {
            continue;
        }
        if (found_.size() == filter_.max) {
            overflows = true;
            round_end_ = found_.back().key;
            break;
        }
        if (filter_.count) {
            Counted& counts = counts_[key.substr(0, key.find('/'))];
            ++counts.all;
            counts.online += static_cast<unsigned>(online);
            counts.disabled += static_cast<unsigned>(one.disabled);
        } else {
            add_to_page(one.device, presence);
        }
    }
    const bool has_done_enough =
        examined_ >= kDevicesExaminedMax || (filter_.searches() && ++rounds_ >= kDeviceRoundsMax);
    const bool is_full = filter_.searches() ? overflows : found_.size() == filter_.max;
    // The cursor of a caller with a scope is one of its own devices, so there must be one.
    const bool is_scoped = !filter_.scope.empty();
    const bool may_pause = has_done_enough && (!is_scoped || examined_ != 0);
    // Each further round would wait for a silent node again.
    if (!round_end_.empty() && !is_full && !may_pause && missing_nodes_.empty()) {
        if (!is_scoped || !responder_.gone()) {
            begin_round(round_end_);
        }
        return;
    }
    if (is_scoped) {
        round_end_ = std::min(round_end_, last_examined_);
    }
    if (take_ != nullptr) {
        hand_over();
    } else {
        respond();
    }
}

void DeviceListing::add_to_page(const shadow::ExaminedDevice& device,
                                const DevicePresence& presence) {
    if (take_ != nullptr) {
        found_.push_back(device.record);
        return;
    }
    found_.emplace_back().key = device.record.key;
    Json& json =
        page_.emplace_back(examined_device_json(device, filter_.presence ? &presence : nullptr));
    for (std::size_t i = 0; i < std::min(device.values.size(), filter_.state.size()); ++i) {
        json["matched"][filter_.state[i].dotted_path()] = parse_json(device.values[i]);
    }
}

void DeviceListing::hand_over() {
    if (missing_nodes_.empty()) {
        take_(std::move(found_), round_end_, std::move(responder_));
    } else {
        responder_.respond(retry_in_a_second(
            concat("nothing was done: node ", *missing_nodes_.begin(),
                   " does not answer, so it is not known which devices are online")));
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
        body["conditions"] = filter_.tags.size() + filter_.state.size();
    }
    if (!missing_nodes_.empty()) {
        body["missing_nodes"] = missing_nodes_;
    }
    responder_.respond(ok(body));
}

}  // namespace

void list_devices(RecordClient& records, Questions* questions, DeviceFilter filter, Call& call,
                  TakeDevices take) {
    std::make_shared<DeviceListing>(records, questions, std::move(filter),
                                    std::move(call.responder), std::move(take))
        ->begin_round(call.request.query_value("after").value_or(""));
}

void ask_who_is_online(Questions* questions, const std::vector<std::string>& devices,
                       absl::AnyInvocable<void(DeviceFinder::Presence)> take) {
    Json::array_t keys;
    keys.reserve(devices.size());
    for (const std::string& device : devices) {
        keys.emplace_back(to_base64(device));
    }
    ask_device_presence(questions, std::move(keys),
                        [told = std::move(take)](const DevicePresence& presence) mutable {
                            DeviceFinder::Presence known{{}, presence.missing_nodes};
                            for (const auto& [device, client_ids] : presence.connected) {
                                known.online.insert(device);
                            }
                            told(std::move(known));
                        });
}

void kick_device(Questions* questions, const std::string& key, io::HttpResponder responder) {
    auto answer = [to = std::move(responder)](const DevicePresence& closed) mutable {
        Json json{{"kicked", !closed.connected.empty()}};
        if (!closed.missing_nodes.empty()) {
            json["missing_nodes"] = closed.missing_nodes;
        }
        to.respond(ok(json));
    };
    ask_device_presence(questions, Json::array_t(1, to_base64(key)), std::move(answer),
                        "device-kick");
}

void show_seen_device(RecordClient& records, Questions* questions, const std::string& key,
                      bool presence, io::HttpResponder responder) {
    records.examine(key, [questions, presence,
                          asker = std::move(responder)](Called<shadow::SearchSlice> slice) mutable {
        if (!slice || slice->devices.empty()) {
            asker.respond(slice ? error(404, "no such device") : unavailable());
            return;
        }
        shadow::ExaminedDevice& found = slice->devices.front();
        if (!presence) {
            asker.respond(ok(examined_device_json(found, nullptr)));
            return;
        }
        Json::array_t keys(1, to_base64(found.record.key));
        auto answer = [device = std::move(found),
                       to = std::move(asker)](const DevicePresence& heard) mutable {
            Json json = examined_device_json(device, &heard);
            if (!heard.missing_nodes.empty()) {
                json["missing_nodes"] = heard.missing_nodes;
            }
            to.respond(ok(json));
        };
        ask_device_presence(questions, std::move(keys), std::move(answer));
    });
}

}  // namespace causeway::api
