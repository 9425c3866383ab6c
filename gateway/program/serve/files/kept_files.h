// Copies of the files that the hub last ran with: rules, certificates with their keys, lists, keys
// of tokens. When a file breaks, a running hub keeps its previous version in force, and the next
// start finds that version here. The copies are in the data directory, for its owner only, and are
// sealed while the hub seals its secrets. Main thread.
//
// A copy is written when its file changes, not at every start, and each is whole. Of several that
// belong together a crash can leave an old one beside a new one: they are refused like broken
// files, and the start ends as it would without them.
#pragma once

#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "certs/revocations.h"
#include "core/base/result.h"
#include "core/keyring/keyring.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

class KeptFiles {
public:
    // `enabled` false: nothing is kept, nothing is found, and forget_others() removes all.
    // `keys` may be null, and must outlive it. `lists_folder` is that of revocations().
    KeptFiles(std::string folder, bool enabled, const keyring::Keyring* keys = nullptr,
              std::string lists_folder = {})
        : folder_(std::move(folder)),
          enabled_(enabled),
          keys_(keys),
          revocations_(std::make_shared<certs::Revocations>(std::move(lists_folder))) {}

    // Revocation lists are large, public, and kept whatever `enabled` says, so they have this.
    [[nodiscard]] const std::shared_ptr<certs::Revocations>& revocations() const {
        return revocations_;
    }

    // Effect: there are copies of `files`, which belong together, as they are now. Errors: one
    // cannot be read or written; then there may be copies of some only.
    Result<> keep(const std::vector<std::string>& files);
    // Effect: the copy of `file` has these bytes, instead of those of the file.
    Result<> keep_as(const std::string& file, const std::string& bytes);
    // What keep_as() was given; empty: there is no such copy.
    [[nodiscard]] std::string kept_as(const std::string& file);
    // The copies in the order of `files`; nullopt: there are none of just these. A sealed copy
    // is opened into a file in memory, which lives until that copy is asked for with other content.
    [[nodiscard]] std::optional<std::vector<std::string>> copies_of(
        const std::vector<std::string>& files);

    // Like keep(), for the files that a configuration names.
    Result<> keep_named(const std::vector<std::string*>& files);
    // Effect: points the paths in `files` at their copies. False: there are none; nothing changed.
    [[nodiscard]] bool take_copies(const std::vector<std::string*>& files);

    // Keeps copies of the rule files of `dir`, with the content that `sources` has.
    Result<> keep_rules(const std::string& dir, const std::vector<rules::SourceFile>& sources);
    [[nodiscard]] std::optional<std::vector<rules::SourceFile>> rules_of(const std::string& dir);
    // The copies of whichever folder the hub last ran with, by their names below that folder.
    [[nodiscard]] std::optional<std::vector<rules::SourceFile>> rules_of_any_folder() const;

    // Effect: removes copies that this object was not asked for: the configuration does not name
    // their files any more.
    void forget_others();
    // Effect: every copy is sealed with the agreed key. One that cannot be is removed.
    void seal_anew();

private:
    // Effect: writes `bytes` as the copy of this name, unless the copy has them already.
    Result<> write(const std::string& name, const std::string& bytes);
    // nullopt: there is no copy of this name, or it cannot be opened.
    [[nodiscard]] std::optional<std::string> read_copy(const std::string& name) const;
    // A path at which the copy can be read in the clear; empty: there is none.
    [[nodiscard]] std::string path_of_copy(const std::string& name);

    struct InMemory {
        std::string sealed;
        std::shared_ptr<std::FILE> file;
    };

    std::string folder_;
    bool enabled_;
    const keyring::Keyring* keys_;
    std::shared_ptr<certs::Revocations> revocations_;
    std::map<std::string, InMemory> in_memory_;
    std::set<std::string> used_;  // the names in folder_ that were asked for
};

// Effect: the log says why a copy was not made.
void warn_unless_kept(const Result<>& kept);

}  // namespace causeway::root
