// The rules in this machine's files: read at the start and when they change. A set with an error is
// refused as a whole and the one before it stays, over a restart, too. Main thread.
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

    // `dir`: empty: there are none. `kept` outlives this.
    OwnRules(std::string dir, KeptFiles& kept) : dir_(std::move(dir)), kept_(kept) {}

    [[nodiscard]] const std::string& dir() const { return dir_; }
    // Effect: reads the files; if they are not good, the copies of the last that were. Null: there
    // is no folder. Errors, one line: neither is good. `ran_before`: a hub that ran, maybe without
    // the rules in linked folders, goes on without them rather than not at all.
    Result<Set> open(bool ran_before = false);
    // Effect: reads the files if they changed since, or `always`. What is wrong goes to the log.
    // Null: nothing new is good.
    Set read_again(bool always);
    // Whether the files are as they were at the call before: a change that is still being made, as
    // by `git pull`, is no set.
    [[nodiscard]] bool are_still();
    [[nodiscard]] Standing standing() const;
    // The files of the last set that was good.
    [[nodiscard]] const std::vector<rules::SourceFile>& sources() const { return sources_; }
    // The same, named below the folder.
    [[nodiscard]] std::vector<rules::SourceFile> named_sources() const;
    // Effect: `changed` is called whenever a good set follows another.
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
    std::uint64_t fingerprint_ = 0;   // 0: they could not be read
    std::uint64_t seen_ = 0;          // by are_still()
    std::vector<std::string> paths_;  // of the files of the last set that was good
    std::uint64_t version_ = 0;       // of the last that was good
    bool emptied_ = false;            // there were files, and no rule file is left
    std::string fault_;
    std::vector<rules::SourceFile> sources_;
    std::function<void(Files, Files)> changed_;
};

}  // namespace causeway::root
