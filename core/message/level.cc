#include "core/message/level.h"

namespace causeway {

std::string_view version_of_level(std::uint32_t level) {
    constexpr std::string_view kVersions[] = {"0",    "0",    "1.0",  "1.1",  "1.2",  "1.3",
                                              "1.5",  "1.6",  "1.7",  "1.8",  "1.9",  "1.10",
                                              "1.11", "1.12", "1.13", "1.14", "1.16", "1.18",
                                              "1.19", "1.20", "1.21", "1.22", "1.23"};
    static_assert(std::size(kVersions) == kLevel + 1);
    return kVersions[level];
}

std::string needs_level(std::string_view feature, std::uint32_t level) {
    return std::string(feature)
        .append(" needs level " + std::to_string(level) + ": run version ")
        .append(version_of_level(level))
        .append(" on every node, then `causeway cluster upgrade finish`");
}

std::string awaits_upgrade(std::string_view what, std::uint32_t level) {
    return std::string(what)
        .append(" can be used once the upgrade to version ")
        .append(version_of_level(level))
        .append(" is finished: `causeway cluster upgrade finish`");
}

}  // namespace causeway
