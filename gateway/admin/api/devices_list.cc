// A page is filled in rounds. Each reads a bounded part of every set, drops what the search does
// not match, and asks the gateways about the rest. So no thread is held for long.
#include "gateway/admin/api/devices_list.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"
#include "gateway/access/auth/device.h"
#include "gateway/admin/api/devices_api.h"
#include "gateway/admin/api/questions.h"

namespace causeway::api {
namespace {

constexpr std::size_t kDevicePageMax = 1'000;  // also of the devices in one question
constexpr std::size_t kDeviceSearchBytesMax = 256;
constexpr std::size_t kDevicesOfASetMin = 50;  // that a round of a search reads
constexpr std::size_t kDeviceClientIdsMax = 5;

struct DeviceFilter {
    std::string prefix;              // of the key
    std::vector<std::string> words;  // in lower case
    std::optional<bool> online;
    bool presence = false;
    std::size_t max = 0;
};

tl::expected<DeviceFilter, const char*> device_filter_of(const io::HttpRequest& request) {
    const auto text = [&request](const char* key) { return request.query_value(key).value_or(""); };
    const auto max = number_of(request, "max", 100);
    const std::string product = text("product");
    if (!max || *max == 0 || *max > kDevicePageMax ||
        (!product.empty() && !auth::is_name(product))) {
        return tl::unexpected<const char*>(
            "limit or max is 1 to 1000; product is a product's name");
    }
    const std::string search = absl::AsciiStrToLower(text("search"));
    const std::string prefix = text("prefix");
    if (search.size() > kDeviceSearchBytesMax || prefix.size() > kDeviceSearchBytesMax) {
        return tl::unexpected<const char*>("search and prefix have at most 256 bytes");
    }
    const std::string online = text("online");
    const std::string presence = text("presence");
    for (const std::string* flag : {&online, &presence}) {
        if (!flag->empty() && *flag != "true" && *flag != "false") {
            return tl::unexpected<const char*>("online and presence are true or false");
        }
    }
    DeviceFilter filter;
    filter.prefix = product.empty() ? prefix : absl::StrCat(product, "/", prefix);
    filter.words = absl::StrSplit(search, ' ', absl::SkipEmpty());
    if (!online.empty()) {
        filter.online = online == "true";
    }
    filter.presence = !online.empty() || presence == "true";
    filter.max = *max;
    return filter;
}

// Each word stands in the key, the client id or a tag, which is "name=value" or "name: value".
bool device_has_words(const Record& record, const std::vector<std::string>& words) {
    if (words.empty()) {
        return true;
    }
    std::string text = record.key;
    if (const auto device = auth::decode_device(record.key, record.value)) {
        absl::StrAppend(&text, " ", device->client_id);
        for (const auto& [name, value] : device->tags) {
            absl::StrAppend(&text, " ", name, "=", value, " ", name, ":", value);
        }
    }
    absl::AsciiStrToLower(&text);
    return std::all_of(words.begin(), words.end(), [&text](const std::string& word) {
        return text.find(word) != std::string::npos;
    });
}

// A page without a part of the devices would look complete to who reads on behind it.
io::HttpResponse no_devices_of(GroupId set) {
    return retry_in_a_second("set " + std::to_string(set.value()) + " does not answer: try again");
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
        sets_ = records_.sets().size();
        read_set(0);
    }

private:
    using ClientIds = std::map<std::string, std::set<std::string>>;  // by device

    void read_set(std::size_t index);
    void choose();
    void ask_gateways();
    [[nodiscard]] ClientIds hear(const std::vector<NodeSays>& all);
    void end_round(const ClientIds& connected);

    RecordClient& records_;
    Questions* questions_;
    DeviceFilter filter_;
    io::HttpResponder responder_;
    std::string after_;
    std::size_t sets_ = 0;  // when the round began
    std::vector<Record> round_;
    std::string round_end_;  // there may be more behind this key; empty: there is nothing
    Json::array_t page_;
    std::size_t examined_ = 0;
    std::set<std::string> missing_nodes_;
};

void DeviceListing::read_set(std::size_t index) {
    const std::vector<GroupId>& sets = records_.sets();
    if (sets.size() != sets_) {
        begin_round(after_);
        return;
    }
    if (index == sets.size()) {
        choose();
        return;
    }
    const bool selective = filter_.online.has_value() || !filter_.words.empty();
    const std::size_t max =
        selective ? std::max(kDevicePageMax / sets.size(), kDevicesOfASetMin) : filter_.max;
    auto take = [self = shared_from_this(), index, set = sets[index]](const RecordsFound* found) {
        if (found == nullptr) {
            self->responder_.respond(no_devices_of(set));
            return;
        }
        if (found->more && !found->records.empty()) {
            const std::string& last = found->records.back().key;
            self->round_end_ = self->round_end_.empty() ? last : std::min(self->round_end_, last);
        }
        self->round_.insert(self->round_.end(), found->records.begin(), found->records.end());
        self->read_set(index + 1);
    };
    records_.scan(sets[index], {filter_.prefix, true, after_, static_cast<std::uint32_t>(max)},
                  std::move(take));
}

// Effect: the round keeps the matching records, in order, as far as it knows those of all sets.
void DeviceListing::choose() {
    std::sort(round_.begin(), round_.end(),
              [](const Record& a, const Record& b) { return a.key < b.key; });
    const std::size_t room = filter_.online ? kDevicePageMax : filter_.max - page_.size();
    std::vector<Record> chosen;
    for (Record& record : round_) {
        if (!round_end_.empty() && record.key > round_end_) {
            break;
        }
        if (chosen.size() == room) {
            round_end_ = chosen.back().key;
            break;
        }
        ++examined_;
        if (device_has_words(record, filter_.words)) {
            chosen.push_back(std::move(record));
        }
    }
    round_ = std::move(chosen);
    if (filter_.presence && questions_ != nullptr && !round_.empty()) {
        ask_gateways();
    } else {
        end_round({});
    }
}

void DeviceListing::ask_gateways() {
    Json keys = Json::array();
    for (const Record& record : round_) {
        keys.push_back(to_base64(record.key));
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
    for (const Record& record : round_) {
        if (page_.size() == filter_.max) {
            round_end_ = page_.back().value("key", "");
            break;
        }
        const auto ids = connected.find(record.key);
        const bool online = ids != connected.end();
        if (filter_.online.value_or(online) != online) {
            continue;
        }
        Json& device = page_.emplace_back(device_json(record));
        if (filter_.presence) {
            device["online"] = online;
        }
        if (online) {
            Json::array_t some(ids->second.begin(), ids->second.end());
            some.resize(std::min(some.size(), kDeviceClientIdsMax));
            device["client_ids"] = std::move(some);
        }
    }
    // Each further round would wait for a silent node again.
    if (!round_end_.empty() && page_.size() < filter_.max && examined_ < kDevicesExaminedMax &&
        missing_nodes_.empty()) {
        begin_round(round_end_);
        return;
    }
    Json body{{"devices", std::move(page_)}};
    if (!round_end_.empty()) {
        body["next"] = round_end_;
    }
    if (filter_.online || !filter_.words.empty()) {
        body["examined"] = examined_;
    }
    if (!missing_nodes_.empty()) {
        body["missing_nodes"] = missing_nodes_;
    }
    responder_.respond(ok(body));
}

}  // namespace

void list_devices(RecordClient& records, Questions* questions, const io::HttpRequest& request,
                  io::HttpResponder responder) {
    auto filter = device_filter_of(request);
    if (!filter) {
        responder.respond(error(400, filter.error()));
        return;
    }
    std::make_shared<DeviceListing>(records, questions, std::move(*filter), std::move(responder))
        ->begin_round(request.query_value("after").value_or(""));
}

}  // namespace causeway::api
