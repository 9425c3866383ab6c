#include "gateway/program/serve/own_rules.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "gateway/program/config/rules_directory.h"

namespace causeway::root {

constexpr int kReadsMax = 3;

// Read again if they have changed meanwhile. What changes after the last time shows up later.
Result<std::vector<rules::SourceFile>> OwnRules::read_files() {
    for (int reads = 1;; ++reads) {
        fingerprint_ = fingerprint(dir_);
        auto sources = read_rules(dir_);
        if (reads == kReadsMax || fingerprint(dir_) == fingerprint_) {
            return sources;
        }
    }
}

Result<OwnRules::Set> OwnRules::read() {
    const auto sources = read_files();
    if (!sources) {
        fingerprint_ = 0;  // tried again: it may be this process that cannot, not the files
        fault_ = sources.error().message;
        return tl::unexpected(sources.error());
    }
    if (std::string away = what_is_away(); !away.empty()) {
        fault_ = std::move(away);
        return fail(fault_);
    }
    auto set = rules::RuleSet::compile(*sources);
    if (!set) {
        fault_ = rules::to_string(set.error().front());
        for (std::size_t i = 1; i < set.error().size(); ++i) {
            spdlog::error("rules: {}", rules::to_string(set.error()[i]));
        }
        return fail(fault_);
    }
    fault_.clear();
    if (changed_) {
        changed_(sources_, *sources);
    }
    sources_ = *sources;
    version_ = (*set)->version();
    if (sources->empty()) {  // as meant, or the disk is away
        spdlog::warn("rules: there is no *.json below {}: no rule is evaluated", dir_);
    }
    for (const std::string& path : misnamed_rules(dir_)) {
        spdlog::warn("rules: {} is not read: the name of a rule file ends in .json", path);
    }
    emptied_ = sources->empty() && (emptied_ || !paths_.empty());
    note_paths(*sources);
    warn_unless_kept(kept_.keep_rules(dir_, *sources));
    return std::move(*set);
}

void OwnRules::note_paths(const std::vector<rules::SourceFile>& sources) {
    paths_.clear();
    for (const rules::SourceFile& source : sources) {
        paths_.push_back(source.path);
    }
}

// A link that leads nowhere is passed over, but not if rules in force came by it.
std::string OwnRules::what_is_away() const {
    for (const std::string& link : links_away(dir_)) {
        for (const std::string& path : paths_) {
            if (path.starts_with(link + "/")) {
                return (path + " is gone, for ")
                    .append(link)
                    .append(" leads nowhere: mount what it leads to, or remove the link");
            }
        }
    }
    return {};
}

std::vector<rules::SourceFile> OwnRules::named_sources() const {
    std::vector<rules::SourceFile> named = sources_;
    for (rules::SourceFile& file : named) {
        file.path = name_below(dir_, file.path);
    }
    return named;
}

Standing OwnRules::standing() const {
    if (fault_.empty() && emptied_) {
        return {"rules", "there is no *.json below " + dir_ + " any more",
                "the folder of the rules holds none any more, and no rule is evaluated; if that is "
                "meant, put a file there that holds []"};
    }
    return {"rules", fault_};
}

bool OwnRules::are_still() {
    const std::uint64_t before = std::exchange(seen_, fingerprint(dir_));
    return seen_ == before;
}

Result<OwnRules::Set> OwnRules::read_copies() {
    const auto sources = kept_.rules_of(dir_);
    return sources ? compile(*sources) : fail("there are no copies");
}

// They are kept, too: the next start is to find the same.
Result<OwnRules::Set> OwnRules::read_without_links() {
    const auto sources = read_rules(dir_, false);
    if (!sources) {
        return tl::unexpected(sources.error());
    }
    auto set = sources->empty() ? fail("there are none") : compile(*sources);
    if (set) {
        note_paths(*sources);
        static_cast<void>(kept_.keep_rules(dir_, *sources));
    }
    return set;
}

Result<OwnRules::Set> OwnRules::compile(const std::vector<rules::SourceFile>& sources) {
    auto set = rules::RuleSet::compile(sources);
    if (!set) {
        return fail(rules::to_string(set.error().front()));
    }
    sources_ = sources;
    version_ = (*set)->version();
    return std::move(*set);
}

Result<OwnRules::Set> OwnRules::open(bool ran_before) {
    if (dir_.empty()) {
        return nullptr;
    }
    if (const auto before = kept_.rules_of(dir_)) {
        note_paths(*before);
    }
    auto set = read();
    if (set) {
        return set;
    }
    auto before = read_copies();
    if (!before && ran_before) {
        if (auto rest = read_without_links()) {
            spdlog::error(
                "rules: {}; the set is refused, and used without the folders that links in {} lead "
                "to: remove those links, or fix what is there",
                set.error().message, dir_);
            return rest;
        }
    }
    if (!before) {
        return fail(set.error().message + "; causeway rules check " + dir_ + " lists all");
    }
    spdlog::error("rules: {}; the set is refused, the last good one is used", set.error().message);
    return before;
}

OwnRules::Set OwnRules::read_again(bool always) {
    if (dir_.empty() || (!always && fingerprint(dir_) == fingerprint_)) {
        return nullptr;
    }
    const std::uint64_t active = version_;
    const std::string before = fault_;
    auto set = read();
    if (!set) {
        if (fingerprint_ != 0 || fault_ != before) {
            spdlog::error("rules: {}; the set is refused; version {:016x} stays active",
                          set.error().message, active);
        }
        return nullptr;
    }
    return version_ == active ? nullptr : std::move(*set);
}

}  // namespace causeway::root
