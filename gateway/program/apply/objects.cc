#include "gateway/program/apply/objects.h"

#include <algorithm>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/queue/parking.h"

namespace causeway::apply {
namespace {

const Json& null_json() {
    static const Json null;
    return null;
}

}  // namespace

std::string Key::text() const { return concat(names_of(kind).word, " ", name); }

std::optional<Key> Key::parse(std::string_view text) {
    const std::size_t blank = text.find(' ');
    const auto* found = std::ranges::find(kKinds, text.substr(0, blank), &KindNames::word);
    if (found == kKinds.end() || blank == std::string_view::npos) {
        return std::nullopt;
    }
    return Key{static_cast<Kind>(found - kKinds.begin()), std::string(text.substr(blank + 1))};
}

std::string Key::path() const {
    if (kind == Kind::kSubscription) {
        return concat("/v1/topics/", topic().name, "/subscriptions/",
                      name.substr(name.find('/') + 1));
    }
    std::string path = concat("/v1/", names_of(kind).folder, "/");
    if (kind != Kind::kQuota) {
        return path + name;
    }
    // Only the owner of a quota can have characters that a path cannot.
    append_percent_encoded(name, path);
    return path;
}

Key Key::topic() const { return {Kind::kTopic, name.substr(0, name.find('/'))}; }

Key Key::endpoint_queue() const {
    std::string queue = concat(kEndpointPrefix, name);
    std::ranges::replace(queue, '/', '.');
    return {Kind::kQueue, queue};
}

const Json& Hub::find(const Key& key) const {
    const auto found = objects.find(key);
    return found == objects.end() ? null_json() : found->second;
}

const Json& member(const Json& object, const std::string& key) {
    const auto found = object.find(key);
    return found == object.end() ? null_json() : *found;
}

std::uint64_t number_in(const Json& value) {
    return value.is_number_unsigned() ? value.get<std::uint64_t>() : 0;
}

std::string text_in(const Json& value) { return value.is_string() ? value.get<std::string>() : ""; }

}  // namespace causeway::apply
