// The rules in this machine's files, read at the start and when they change. A rule set with an
// error is refused as a whole, and the previous one stays, even over a restart. Main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/serve/kept_files.h"
#include "gateway/program/serve/standing.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

class OwnRules {
public:
    using Set = std::shared_ptr<const rules::RuleSet>;

    // An empty `dir` means that there are no rule files. `kept` must outlive this object.
    OwnRules(std::string dir, KeptFiles& kept) : dir_(std::move(dir)), kept_(kept) {}

    [[nodiscard]] const std::string& dir() const { return dir_; }
    // Effect: reads the files, or if they are invalid, the copies of the last valid ones. Null:
    // there is no folder. Errors, one line: neither is valid. `ran_before`: a hub that has run,
    // maybe without the rules in linked folders, starts without them rather than not at all.
    Result<Set> open(bool ran_before = false);
    // Effect: reads the files if they have changed, or `always`. Errors go to the log. Null: there
    // is no new valid rule set.
    Set read_again(bool always);
    // Whether the files are unchanged since the previous call. A change that is still in progress,
    // as by `git pull`, must not be read as a rule set.
    [[nodiscard]] bool are_still();
    [[nodiscard]] Standing standing() const;
    // The files of the last valid rule set.
    [[nodiscard]] const std::vector<rules::SourceFile>& sources() const { return sources_; }
    // Like sources(), with paths relative to the folder.
    [[nodiscard]] std::vector<rules::SourceFile> named_sources() const;
    // Effect: `changed` is called whenever a valid rule set follows another.
    using Files = std::span<const rules::SourceFile>;
    void on_change(std::function<void(Files before, Files after)> changed) {
        changed_ = std::move(changed);
    }

private:
    Result<std::vector<rules::SourceFile>> read_files();
    Result<Set> read();
    Result<Set> read_copies();
    Result<Set> read_without_links();
    Result<Set> compile(const std::vector<rules::SourceFile>& sources);
    void note_paths(const std::vector<rules::SourceFile>& sources);
    [[nodiscard]] std::string what_is_away() const;

    std::string dir_;
    KeptFiles& kept_;
    std::uint64_t fingerprint_ = 0;   // 0: the files could not be read
    std::uint64_t seen_ = 0;          // by are_still()
    std::vector<std::string> paths_;  // of the files of the last valid rule set
    std::uint64_t version_ = 0;       // of the last valid rule set
    bool emptied_ = false;            // there were files, and no rule file is left
    std::string fault_;
    std::vector<rules::SourceFile> sources_;
    std::function<void(Files, Files)> changed_;
};

}  // namespace causeway::root
