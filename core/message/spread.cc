// The fields of SpreadOrder are in command_fields.h, and command.cc writes and reads it.
#include "core/message/spread.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/spread_fields.h"

namespace causeway {

std::string why_not_a_prefix(std::string_view prefix) {
    if (prefix.empty() || prefix.size() > kSpreadPrefixBytesMax || !valid_utf8(prefix)) {
        return "a prefix is 1 to " + std::to_string(kSpreadPrefixBytesMax) +
               " bytes of UTF-8, such as acme/dallas";
    }
    const std::string_view key = device_key(prefix);
    if (!valid_topic_name(key)) {
        return "a prefix has no wildcard: name the first two levels of the topics, such as "
               "acme/dallas";
    }
    const std::string_view first = prefix.substr(0, prefix.find('/'));
    if (first == "$share" || first == "$queue" || first == "$SYS") {
        return "no client publishes under " + std::string(first) +
               ": name the first two levels of the devices' topics";
    }
    if (key != prefix) {
        std::string why = "a prefix is only the first two levels of the topics: use ";
        why += key;
        if (first.empty()) {
            why += " if they begin with a slash, and otherwise ";
            why += device_key(prefix.substr(1));
        }
        return why;
    }
    return {};
}

bool PrefixSet::add(std::string_view prefix) {
    const auto at = std::ranges::lower_bound(sorted_, prefix);
    if (at != sorted_.end() && *at == prefix) {
        return false;
    }
    sorted_.emplace(at, prefix);
    return true;
}

void encode(const SpreadNotice& notice, std::string& out) { flat::write(notice, out); }
bool decode(std::string_view in, SpreadNotice& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void encode(const SpreadView& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, SpreadView& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

}  // namespace causeway
