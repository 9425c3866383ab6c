// The rules in this machine's files, read at the start and when they change. A rule set with an
// error is refused as a whole, and the previous one stays, even over a restart. So it does if all
// files are gone. While a version of the cluster is active, they are only watched. Main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "gateway/admin/api/api.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/files/standing.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

// What a node has instead of its own files.
struct ClusterRules {
    std::uint64_t version = 0;  // that runs here; 0: the node's own files do
    bool own_files = true;      // the rules are the node's, or a version that was made of a folder
    std::string fault;          // of a newer version
};

class OwnRules {
public:
    using Set = std::shared_ptr<const rules::RuleSet>;
    using Files = std::span<const rules::SourceFile>;

    // An empty `dir` means that there are no rule files. `kept` must outlive this object.
    OwnRules(std::string dir, KeptFiles& kept) : dir_(std::move(dir)), kept_(kept) {}

    // Effect: reads the files, or if they are invalid or gone, the copies of the last valid ones,
    // or else `restored`. Null: there is no folder, and there were no rules. Errors, one line: none
    // is valid. `ran_before`: a hub that has run, maybe without the rules in linked folders, starts
    // without them rather than not at all.
    Result<Set> open(bool ran_before = false, std::vector<rules::SourceFile> restored = {});
    // Effect: reads the files if they have changed, or `always`. Errors go to the log. Null: there
    // is no new valid rule set to activate.
    Set read_again(bool always);
    // Effect: the files count no more, since a version with the files `active` runs. If they change
    // to anything but these, standing() has a fault.
    void set_aside(Files active);
    // Effect: the files count again. Returns the last valid rule set, which is never null.
    Set take_up();
    // Effect: files that are set aside are read first.
    [[nodiscard]] api::FolderRules newest();
    // Whether the files are unchanged since the previous call. A change that is still in progress,
    // as by `git pull`, must not be read as a rule set.
    [[nodiscard]] bool are_still();
    [[nodiscard]] Standing standing() const;
    // The files of the last valid rule set, with paths relative to the folder.
    [[nodiscard]] std::vector<rules::SourceFile> named_sources() const;
    // Effect: `files` has them too, sealed if `keys` says so.
    void add_to(node::RuleAndAuditFiles& files, const keyring::Keyring& keys) const;
    // Effect: `changed` is called whenever a valid rule set follows another.
    void on_change(std::function<void(Files before, Files after)> changed) {
        changed_ = std::move(changed);
    }

private:
    Result<std::vector<rules::SourceFile>> read_files();
    Result<Set> read();
    Result<Set> read_without_links();
    Result<Set> compile(const std::vector<rules::SourceFile>& sources);
    [[nodiscard]] std::string what_is_away() const;
    void note_change(Files sources);
    void compare_with_baseline();
    void set_baseline(const std::string& digest);

    std::string dir_;
    KeptFiles& kept_;
    std::uint64_t fingerprint_ = 0;  // 0: the files could not be read
    std::uint64_t seen_ = 0;         // by are_still()
    Set set_;                        // the last valid one
    bool emptied_ = false;           // there were rules, and no rule file is left
    // These three are digests of texts.
    std::string read_;      // of the files as they were last read, valid or not
    std::string active_;    // of the cluster's version; empty: the files count
    std::string baseline_;  // of the files when they last counted, or were the same as a version
    bool ignored_change_ = false;
    std::string fault_;
    std::vector<rules::SourceFile> sources_;  // of the last valid rule set
    std::function<void(Files, Files)> changed_;
};

// Effect: the log has the set's warnings, and says that it is active.
void log_activation(const rules::RuleSet& set);

// The rule files that a restore has left in the data directory, by their names below rules_dir.
// They are those of the node with this name, or else of the first node that had some.
[[nodiscard]] std::vector<rules::SourceFile> restored_rules(const std::string& data_dir,
                                                            const std::string& node_name,
                                                            const keyring::Keyring& keys);

}  // namespace causeway::root
