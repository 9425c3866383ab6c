#include "rules/zones/zones.h"

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <absl/time/time.h>

namespace causeway::rules {
namespace {

class ZoneFile final : public Zone {
public:
    explicit ZoneFile(std::string name) : name_(std::move(name)) {}

    // False: the file is no zone.
    bool load() {
        std::call_once(tried_, [this] { loaded_ = absl::LoadTimeZone(name_, &zone_); });
        return loaded_;
    }

    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] ZoneOffset offset_at(std::int64_t time) const override {
        const absl::TimeZone::CivilInfo found = zone_.At(absl::FromUnixSeconds(time));
        return {found.offset, found.zone_abbr};
    }
    [[nodiscard]] std::int64_t time_of(std::int64_t local) const override {
        return absl::ToUnixSeconds(zone_.At(absl::CivilSecond() + local).pre);
    }
    [[nodiscard]] std::optional<std::int64_t> next_change(std::int64_t time) const override {
        absl::TimeZone::CivilTransition change;
        if (!zone_.NextTransition(absl::FromUnixSeconds(time), &change)) {
            return std::nullopt;
        }
        return (change.from - absl::CivilSecond()) - offset_at(time).seconds;
    }

private:
    std::string name_;
    std::once_flag tried_;
    bool loaded_ = false;
    absl::TimeZone zone_;
};

using ZoneFiles = std::map<std::string, ZoneFile, std::less<>>;

// abseil opens whatever path it is given, and remembers every name that has failed. So it gets only
// these. A zone begins with a capital, unlike the tables, `localtime`, and the copies in `right`.
ZoneFiles list_zone_files() {
    const char* chosen = std::getenv("TZDIR");
    const std::filesystem::path folder =
        chosen != nullptr && *chosen != '\0' ? chosen : "/usr/share/zoneinfo";
    ZoneFiles files;
    std::error_code fault;
    std::filesystem::recursive_directory_iterator entry(folder, fault);
    for (; !fault && entry != end(entry); entry.increment(fault)) {
        const std::string name = entry->path().lexically_relative(folder).string();
        if (name[0] < 'A' || name[0] > 'Z') {
            entry.disable_recursion_pending();
        } else if (std::error_code ignored; entry->is_regular_file(ignored)) {
            files.try_emplace(name, name);
        }
    }
    return files;
}

ZoneFiles& zone_files() {
    static ZoneFiles files = list_zone_files();
    return files;
}

}  // namespace

const Zone* find_zone(std::string_view name) {
    const auto found = zone_files().find(name);
    return found != zone_files().end() && found->second.load() ? &found->second : nullptr;
}

bool has_zones() { return !zone_files().empty(); }

}  // namespace causeway::rules
