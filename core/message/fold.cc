#include "core/message/fold.h"

#include <algorithm>

#include "core/message/topic.h"

namespace causeway {
namespace {

// So the count of the levels before a name fits a byte.
constexpr std::size_t kFoldedFilterBytesMax = 255;
constexpr std::size_t kLevelsOfPrefix = 2;

// The start of the level after the one that starts at `at`. Behind the last it is the size plus 1.
std::size_t start_of_next_level(std::string_view topic, std::size_t at) {
    return std::min(topic.find('/', at), topic.size()) + 1;
}

bool begins_a_later_level(std::string_view filter, char first) {
    std::size_t at = 0;
    do {
        at = filter.find(first, at + 1);
    } while (at != std::string_view::npos && filter[at - 1] != '/');
    return at != std::string_view::npos;
}

}  // namespace

std::string fold_of(std::string_view filter, std::string_view client_id) {
    // Every SUBSCRIBE comes here, and the first byte of the name rules out most.
    if (client_id.empty() || filter.size() > kFoldedFilterBytesMax ||
        !begins_a_later_level(filter, client_id.front())) {
        return {};
    }
    const std::string_view name = device_key(client_id);
    const std::size_t levels = name.find('/') == std::string_view::npos ? 1 : 2;
    std::size_t before = 0;
    for (std::size_t at = 0; at < filter.size(); at = start_of_next_level(filter, at), ++before) {
        const std::size_t end = at + name.size();
        if (before + levels <= kLevelsOfPrefix || !filter.substr(at).starts_with(name) ||
            (end != filter.size() && filter[end] != '/')) {
            continue;
        }
        // A client id may be "+", but in a filter that stands for every name.
        const std::string_view prefix = device_key(filter);
        if (has_wildcard(name) || has_wildcard(prefix) || is_shared_filter(filter)) {
            return {};
        }
        std::string fold{kFoldMark, static_cast<char>(before), static_cast<char>(levels)};
        fold += filter.substr(0, std::max(at, prefix.size() + 1));
        fold += levels == 2 && before >= kLevelsOfPrefix ? "+/+" : "+";
        fold += filter.substr(end);
        return fold;
    }
    return {};
}

std::optional<Fold> parse_fold(std::string_view interest) {
    if (!interest.starts_with(kFoldMark) || interest.size() <= kFoldHeadBytes) {
        return std::nullopt;
    }
    const NamePlace place{static_cast<std::uint8_t>(interest[1]),
                          static_cast<std::uint8_t>(interest[2])};
    const std::string_view filter = interest.substr(kFoldHeadBytes);
    if ((place.levels != 1 && place.levels != 2) || !valid_topic_filter(filter) ||
        topic_level(filter, std::size_t{place.before} + place.levels) != "+") {
        return std::nullopt;
    }
    return Fold{place, filter};
}

Slot slot_named(std::string_view topic, NamePlace place) {
    std::size_t at = 0;
    for (std::size_t level = 0; level < place.before; ++level) {
        at = start_of_next_level(topic, at);
    }
    const std::string_view rest = topic.substr(at);
    return slot_of(place.levels == 1 ? rest.substr(0, rest.find('/')) : rest);
}

}  // namespace causeway
