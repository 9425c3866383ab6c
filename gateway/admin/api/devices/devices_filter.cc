#include "gateway/admin/api/devices/devices_filter.h"

#include <algorithm>
#include <forward_list>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include "core/base/concat.h"
#include "core/message/level.h"
#include "core/message/seen.h"
#include "core/shadow/texts.h"
#include "core/shadow/topics.h"
#include "core/shadow/tree.h"
#include "gateway/admin/api/devices/certificate_end.h"
#include "gateway/http/fast_json.h"
#include "gateway/http/json_body.h"
#include "gateway/json/json_fields.h"

namespace causeway::api {
namespace {

constexpr std::size_t kDeviceSearchBytesMax = 256;

// Each word stands in the key, the client id or a tag, which is "name=value" or "name: value".
bool device_has_words(std::string text, const std::optional<auth::Device>& device,
                      const std::vector<std::string>& words) {
    if (device) {
        append_all(text, " ", device->client_id);
        for (const auto& [name, value] : device->tags) {
            append_all(text, " ", name, "=", value, " ", name, ":", value);
        }
    }
    absl::AsciiStrToLower(&text);
    return std::all_of(words.begin(), words.end(), [&text](const std::string& word) {
        return text.find(word) != std::string::npos;
    });
}

bool device_has_tag(const auth::Device& device, const shadow::Condition& condition) {
    const auto tag = std::ranges::find_if(
        device.tags, [&condition](const auto& one) { return one.first == condition.path.front(); });
    return shadow::meets(
        tag == device.tags.end() ? std::string() : concat("\"", shadow::escaped(tag->second), "\""),
        condition);
}

// A tag has one value, so several values that are asked of the same tag are alternatives.
bool device_has_tags(const auth::Device& device, const std::vector<shadow::Condition>& all) {
    const auto names_value = [](const shadow::Condition& one) {
        return one.test == shadow::Condition::Test::kEqual && !one.negated;
    };
    return std::ranges::all_of(all, [&](const shadow::Condition& condition) {
        if (!names_value(condition)) {
            return device_has_tag(device, condition);
        }
        return std::ranges::any_of(all, [&](const shadow::Condition& other) {
            return names_value(other) && other.path == condition.path &&
                   device_has_tag(device, other);
        });
    });
}

bool device_has_certificate(const shadow::ExaminedDevice& examined, const auth::Device& device,
                            const DeviceFilter& filter) {
    const auth::IssuedCertificate* issued = device.enrolled.in_use();
    return (filter.issuer.empty() || (issued != nullptr && issued->issuer == filter.issuer)) &&
           (filter.certificate_ends_by_s == 0 ||
            certificate_end_of(examined, device).value_or(UINT64_MAX) <=
                filter.certificate_ends_by_s);
}

// Each of the next four functions adds to the filter, and returns what is wrong, or nothing.

std::string add_device_condition(const std::string& parameter, const std::string& text,
                                 DeviceFilter& filter) {
    auto condition = shadow::parse_condition(text);
    if (!condition) {
        return concat(parameter, " '", text.substr(0, shadow::kConditionBytesMax),
                      "': ", condition.error().message);
    }
    if (filter.tags.size() + filter.state.size() == shadow::kConditionsMax) {
        return "tag, reported and desired may be given 16 times together";
    }
    if (parameter != "tag") {
        condition->path.insert(condition->path.begin(), parameter);
        filter.state.push_back(std::move(*condition));
        return {};
    }
    condition->path = {condition->dotted_path()};  // Tags are flat, and their names may have dots.
    if (!auth::is_name(condition->path.front())) {
        return concat("tag '", text, "': a tag's name has 1 to 64 of A-Z a-z 0-9 _ . : -");
    }
    filter.tags.push_back(std::move(*condition));
    return {};
}

// These parameters may be repeated, and HttpRequest::query_value() finds only the first.
std::string read_device_conditions(const io::HttpRequest& request, DeviceFilter& filter) {
    const std::vector<std::string> parts = absl::StrSplit(request.query, '&');
    for (const std::string& part : parts) {
        const std::size_t equals = std::min(part.find('='), part.size());
        const std::string name = io::percent_decode(part.substr(0, equals), true).value_or("");
        if (name != "tag" && name != shadow::kReported && name != shadow::kDesired) {
            continue;
        }
        const auto text = io::percent_decode(part.substr(std::min(equals + 1, part.size())), true);
        if (!text) {
            return name + " is wrongly encoded: a percent sign is written %25";
        }
        if (std::string fault = add_device_condition(name, *text, filter); !fault.empty()) {
            return fault;
        }
    }
    filter.shadow_name = request.query_value("shadow").value_or("");
    if (!filter.shadow_name.empty() &&
        (filter.state.empty() || !shadow::is_name(filter.shadow_name))) {
        return "shadow names the shadow that reported or desired search, and needs one of them; a "
               "name has 1 to 64 of A-Z a-z 0-9 _ . : -";
    }
    return {};
}

std::string read_device_times(const io::HttpRequest& request, std::uint64_t now_ms,
                              DeviceFilter& filter) {
    std::forward_list<std::string> texts;
    const JsonView query = view_query(request.query, texts);
    std::string fault;
    JsonFields parameters(query, "", fault);
    filter.seen_since_ms = parameters.time("seen_since", now_ms).at_ms;
    filter.not_seen_since_ms = parameters.time("not_seen_since", now_ms).at_ms;
    if (!fault.empty() || !request.query_value("expires_within")) {
        return fault;
    }
    const std::uint64_t within_ms = parameters.time("expires_within", now_ms).ago_ms;
    filter.certificate_ends_by_s = (now_ms + within_ms) / 1000;
    return within_ms == 0 ? "expires_within must be a span of time, such as 30d, 12h or 0s" : "";
}

std::string read_device_query(const io::HttpRequest& request, const std::string& product,
                              std::uint64_t now_ms, DeviceFilter& filter) {
    const auto text = [&request](const char* key) { return request.query_value(key).value_or(""); };
    const auto max = number_of(request, "max", 100);
    if (!max || *max == 0 || *max > kDevicePageMax ||
        (!product.empty() && !auth::is_name(product))) {
        return "limit or max is 1 to 1000; product is a product's name";
    }
    const std::string search = absl::AsciiStrToLower(text("search"));
    const std::string prefix = text("prefix");
    if (search.size() > kDeviceSearchBytesMax || prefix.size() > kDeviceSearchBytesMax) {
        return "search and prefix have at most 256 bytes";
    }
    for (const char* key : {"online", "presence", "enabled", "seen", "count"}) {
        if (const std::string word = text(key);
            !word.empty() && word != "true" && word != "false") {
            return concat(key, " is true or false");
        }
    }
    const auto flag = [&text](const char* key) {
        return text(key).empty() ? std::nullopt : std::optional(text(key) == "true");
    };
    filter.prefix = product.empty() ? prefix : concat(product, "/", prefix);
    filter.words = absl::StrSplit(search, ' ', absl::SkipEmpty());
    filter.enabled = flag("enabled");
    filter.online = flag("online");
    filter.count = flag("count").value_or(false);
    filter.seen = flag("seen");
    filter.issuer = absl::AsciiStrToLower(text("issuer"));
    if (filter.issuer.find_first_not_of("0123456789abcdef") != std::string::npos) {
        return "issuer is the id of an issuer, as `causeway issuer list` shows it";
    }
    filter.gateway = text("gateway");
    if (!filter.gateway.empty() && !auth::parse_device_key(filter.gateway)) {
        return "gateway is a device's key, PRODUCT/DEVICE";
    }
    if (std::string fault = read_device_times(request, now_ms, filter); !fault.empty()) {
        return fault;
    }
    filter.presence = filter.selects_by_presence() || flag("presence").value_or(filter.count);
    filter.max = *max;
    return read_device_conditions(request, filter);
}

}  // namespace

bool DeviceFilter::selects(const shadow::ExaminedDevice& examined,
                           const std::optional<auth::Device>& device) const {
    if (!words.empty() && !device_has_words(examined.record.key, device, words)) {
        return false;
    }
    return !device ||
           (enabled.value_or(device->enabled) == device->enabled &&
            (gateway.empty() || gateway == device->gateway) && device_has_tags(*device, tags) &&
            device_has_certificate(examined, *device, *this));
}

// The times are compared by their seconds, so a device is not missed in the second of its leaving.
bool DeviceFilter::selects_presence(bool is_online, std::uint64_t last_seen_s) const {
    const auto was_seen_since = [is_online, last_seen_s](std::uint64_t ms) {
        return is_online || (last_seen_s != 0 && last_seen_s >= ms / 1000);
    };
    return online.value_or(is_online) == is_online && (!seen || *seen == was_seen_since(0)) &&
           (seen_since_ms == 0 || was_seen_since(seen_since_ms)) &&
           (not_seen_since_ms == 0 || !was_seen_since(not_seen_since_ms));
}

tl::expected<DeviceFilter, Error> device_filter_of(const io::HttpRequest& request,
                                                   const access::Principal& who,
                                                   const auth::Catalogue& catalogue,
                                                   std::uint64_t now_ms) {
    DeviceFilter filter;
    const std::string product = request.query_value("product").value_or("");
    if (std::string fault = read_device_query(request, product, now_ms, filter); !fault.empty()) {
        return tl::unexpected(Error::invalid(std::move(fault)));
    }
    if (filter.selects_by_certificate() && catalogue.level < kLevelOfShownCertificates) {
        return tl::unexpected(Error{409, "conflict", needs_level("a search by certificates")});
    }
    const bool reads_shadows = !filter.state.empty();
    // Only apps have rights to single shadows, and no app may list devices.
    if (reads_shadows && !access::may(who, {access::Need::kOperate, {}, access::Area::kDevices})) {
        return tl::unexpected(
            Error{403, "forbidden",
                  concat(who.id,
                         " lacks the right to read shadows, which a search by reported or desired "
                         "needs; use the token of an operator or admin with the area devices")});
    }
    filter.scope = who.scope;
    if (product.empty() ||
        !(reads_shadows || filter.needs_records() || filter.selects_by_last_seen())) {
        return filter;
    }
    if (catalogue.product(product) == nullptr ||
        (!who.scope.empty() && !who.scope.has_product(product))) {
        return tl::unexpected(
            Error{404, "not_found",
                  concat("there is no product ", product, "; `causeway product list` shows them")});
    }
    if (reads_shadows && !catalogue.features_of(product).shadows) {
        return tl::unexpected(Error{
            409, "turned_off",
            concat("the product ", product,
                   R"( has no shadows: give it "shadows": true with `causeway product put`)")});
    }
    return filter;
}

}  // namespace causeway::api
