#include "gateway/program/serve/rules/own_rules.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <absl/strings/str_join.h>
#include <spdlog/spdlog.h>

#include "cluster/backup/backup_cut.h"
#include "core/base/digits.h"
#include "core/base/hash.h"
#include "gateway/program/config/rules_directory.h"
#include "gateway/program/serve/process/data_folder.h"
#include "rules/engine/set_changes.h"

namespace causeway::root {
namespace {

constexpr int kReadsMax = 3;
constexpr const char* kBaselineCopy = "digest of rules_dir";

bool defines_anything(OwnRules::Files files) {
    return !rules::changes_between({}, files).added.empty();
}

// The names and the order of the files do not count.
std::string digest_of_texts(OwnRules::Files files) {
    std::uint64_t sum = 0;
    for (const rules::SourceFile& file : files) {
        sum += hash64(file.text);
    }
    return hex_of(sum);
}

}  // namespace

// Read again if they have changed meanwhile. What changes after the last time shows up later.
Result<std::vector<rules::SourceFile>> OwnRules::read_files() {
    if (dir_.empty()) {
        return {};
    }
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
    read_ = digest_of_texts(sources ? Files(*sources) : Files());
    emptied_ = sources && sources->empty() && defines_anything(sources_);
    if (!sources) {
        fingerprint_ = 0;  // tried again: it may be this process that cannot, not the files
        fault_ = sources.error().message;
        return tl::unexpected(sources.error());
    }
    if (std::string away = what_is_away(); !away.empty()) {
        fault_ = std::move(away);
        return fail(fault_);
    }
    if (emptied_) {  // as on a volume that is not mounted
        fault_ = (dir_.empty() ? "the configuration names no rules_dir"
                               : "there is no *.json below " + dir_) +
                 ", but the hub had rules: put them back into rules_dir, or end them with a file "
                 "there that holds []";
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
    if (active_.empty()) {
        note_change(*sources);
    }
    sources_ = *sources;
    set_ = std::move(*set);
    warn_unless_kept(kept_.keep_rules(dir_, *sources));
    return set_;
}

void OwnRules::note_change(Files sources) {
    if (changed_) {
        changed_(sources_, sources);
    }
    if (const auto removed = rules::changes_between(sources_, sources).removed; !removed.empty()) {
        spdlog::warn("rules: removed from {}: {}", dir_, absl::StrJoin(removed, ", "));
    }
    if (sources.empty()) {
        spdlog::warn("rules: there is no *.json below {}: no rule is evaluated", dir_);
    }
    for (const std::string& path : misnamed_rules(dir_)) {
        spdlog::warn("rules: {} is not read: the name of a rule file ends in .json", path);
    }
}

// A link that leads nowhere is passed over, but not if rules in force came by it.
std::string OwnRules::what_is_away() const {
    for (const std::string& link : links_away(dir_)) {
        for (const rules::SourceFile& file : sources_) {
            if (file.path.starts_with(link + "/")) {
                return (file.path + " is gone, for ")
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

void OwnRules::add_to(node::RuleAndAuditFiles& files, const keyring::Keyring& keys) const {
    for (const rules::SourceFile& file : named_sources()) {
        const std::string place = keyring::place_of_backed_up_rules(file.path);
        files.rule_files.push_back({file.path, keys.seal(place, file.text)});
    }
}

Standing OwnRules::standing() const {
    if (!active_.empty()) {
        return {"rules", ignored_change_ ? dir_ + " has changed, and is not in force" : "",
                "rules_dir has changed, but a version of the cluster is active instead; apply the "
                "folder, run `causeway rules use-folder`, or move its files away"};
    }
    if (emptied_) {
        return {"rules", fault_,
                "the folder of the rules holds none any more, so the last good ones run; put the "
                "files back, or end the rules with a file there that holds []"};
    }
    return {"rules", fault_};
}

bool OwnRules::are_still() {
    const std::uint64_t before = std::exchange(seen_, fingerprint(dir_));
    return seen_ == before;
}

// They are kept, too: the next start is to find the same.
Result<OwnRules::Set> OwnRules::read_without_links() {
    const auto sources = read_rules(dir_, false);
    if (!sources) {
        return tl::unexpected(sources.error());
    }
    auto set = sources->empty() ? fail("there are none") : compile(*sources);
    if (set) {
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
    set_ = std::move(*set);
    return set_;
}

Result<OwnRules::Set> OwnRules::open(bool ran_before, std::vector<rules::SourceFile> restored) {
    baseline_ = kept_.kept_as(kBaselineCopy);
    auto former = kept_.rules_of(dir_);
    if (!former && !holds_rules(dir_)) {
        auto named = kept_.rules_of_any_folder().value_or(std::move(restored));
        for (rules::SourceFile& file : named) {
            file.path = std::filesystem::path(dir_) / file.path;
        }
        if (defines_anything(named)) {
            former = std::move(named);
        }
    }
    if (former) {
        sources_ = *former;
    }
    if (dir_.empty() && !defines_anything(sources_)) {
        return nullptr;
    }
    auto set = read();
    if (set) {
        return set;
    }
    auto before = former ? compile(*former) : fail("there are no copies");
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
    warn_unless_kept(kept_.keep_rules(dir_, sources_));  // They may be of another folder.
    if (!emptied_ || baseline_.empty()) {  // Else a version was active, and no files are needed.
        spdlog::error("rules: {}; the set is refused, the last good one is used",
                      set.error().message);
    }
    return before;
}

OwnRules::Set OwnRules::read_again(bool always) {
    if (dir_.empty() || (!always && fingerprint(dir_) == fingerprint_)) {
        return nullptr;
    }
    if (!active_.empty()) {
        static_cast<void>(read());
        compare_with_baseline();
        return nullptr;
    }
    const std::uint64_t active = set_ ? set_->version() : 0;
    const std::string before = fault_;
    auto set = read();
    if (!set) {
        if (fingerprint_ != 0 || fault_ != before) {
            spdlog::error("rules: {}; the set is refused; version {:016x} stays active",
                          set.error().message, active);
        }
        return nullptr;
    }
    if (set_->version() == active) {
        return nullptr;
    }
    set_baseline({});  // This node may have been down when the others returned to their folders.
    return set_;
}

void OwnRules::set_aside(Files active) {
    if (active_.empty() && !dir_.empty()) {
        spdlog::warn(
            "rules: the cluster has rules of its own: {} does not count until `causeway rules "
            "use-folder`",
            dir_);
    }
    active_ = digest_of_texts(active);
    if (set_) {
        compare_with_baseline();
    }
}

OwnRules::Set OwnRules::take_up() {
    read_again(false);
    active_.clear();
    ignored_change_ = false;
    set_baseline({});
    if (!fault_.empty()) {
        spdlog::error("rules: {}; the set is refused, the last good one is used", fault_);
    }
    return set_ ? set_ : *compile({});
}

api::FolderRules OwnRules::newest() {
    if (!active_.empty()) {
        read_again(false);
    }
    return {set_, !fault_.empty()};
}

void OwnRules::compare_with_baseline() {
    if (baseline_.empty() || read_ == active_) {
        set_baseline(read_);
    }
    const bool changed = read_ != baseline_ && read_ != digest_of_texts({});
    if (!std::exchange(ignored_change_, changed) && changed) {
        spdlog::warn(
            "rules: {} has changed, but a version of the cluster is active instead; run `causeway "
            "rules apply {}` or `causeway rules use-folder`",
            dir_, dir_);
    }
}

void OwnRules::set_baseline(const std::string& digest) {
    if (std::exchange(baseline_, digest) != digest) {
        warn_unless_kept(kept_.keep_as(kBaselineCopy, digest));
    }
}

void log_activation(const rules::RuleSet& set) {
    for (const rules::Diagnostic& warning : set.warnings()) {
        spdlog::warn("rules: {}", rules::to_string(warning));
    }
    spdlog::info("rules: version {:016x} with {} rules, {} sinks is active", set.version(),
                 set.rules().size(), set.sinks().size());
}

std::vector<rules::SourceFile> restored_rules(const std::string& data_dir,
                                              const std::string& node_name,
                                              const keyring::Keyring& keys) {
    const std::filesystem::path restored = std::filesystem::path(data_dir) / "restored";
    auto nodes = files_in(restored / "nodes");
    std::ranges::sort(nodes);
    nodes.insert(nodes.begin(), restored / node::folder_of_node(node_name));
    for (const std::filesystem::path& folder : nodes) {
        const std::string dir = folder / "rules";
        auto files = read_rules(dir).value_or(std::vector<rules::SourceFile>());
        bool opened = !files.empty();
        for (rules::SourceFile& file : files) {
            file.path = name_below(dir, file.path);
            opened = opened && keys.open(keyring::place_of_backed_up_rules(file.path), file.text);
        }
        if (opened) {
            return files;
        }
    }
    return {};
}

}  // namespace causeway::root
