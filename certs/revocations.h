// The revocation lists that a node goes by: those in the files that its configuration names, and
// those that have left these files without being replaced by a later list of their CA. Listeners,
// the API and links share one object, so a certificate that is revoked for one is revoked for all.
// docs/decisions/0076-revocation.md has the reasons.
//
// Called on the admin loop. A large file is read, verified and stored on a thread of its own.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "certs/cluster_trust.h"
#include "core/base/result.h"

namespace causeway::certs {

class RevocationList;
struct ListInForce;

class Revocations {
public:
    // The lists outlive the process in `folder`, which is made when needed. Empty: they do not.
    explicit Revocations(std::string folder = {}) : folder_(std::move(folder)) {}

    // Whether one of the files has changed and is being read in the background, so that load()
    // would not have it yet. Effect: begins that reading. `ca`: the file of their CAs.
    [[nodiscard]] bool is_reading(std::span<const std::string> files, const std::string& ca);
    // Effect: the lists of the files are in force. It waits for a large file only the first time.
    // Errors: a file cannot be read, or a list does not have the signature of the CA in `ca` that
    // it names. What that file had before then stays in force.
    Result<> load(std::span<const std::string> files, const std::string& ca);
    // As load(), but a file that cannot be read counts with what it last had, if that is known.
    Result<> load_or_recall(std::span<const std::string> files, const std::string& ca);

    // Effect: contexts that are made from now on go by it. It changes version() if it differs.
    void set_cluster_trust(ClusterTrust trust);
    [[nodiscard]] const ClusterTrust& cluster_trust() const { return cluster_trust_; }

    // All lists. Those that `files` hold now are marked as named.
    [[nodiscard]] std::vector<ListInForce> in_force(std::span<const std::string> files) const;
    // Of the lists that `files` hold now. Nodes with the same files have the same hash.
    [[nodiscard]] std::uint64_t hash_of(std::span<const std::string> files) const;
    // Changes whenever in_force() or cluster_trust() does.
    [[nodiscard]] std::uint64_t version() const { return version_; }
    // Whether a file is being read in the background, or version() has changed since the last call.
    [[nodiscard]] bool take_activity();
    [[nodiscard]] const std::string& folder() const { return folder_; }
    // Why lists that are in force would not outlive the process; empty: they would.
    [[nodiscard]] std::string fault() const;
    // Effect: takes what the background has read, and tries again every 10 s to store what could
    // not be stored.
    void poll();

    using Lists = std::vector<std::shared_ptr<const RevocationList>>;
    // What is known of one file.
    struct Content {
        Lists current;
        Lists earlier;         // they have left the file, and still revoke something
        std::string unstored;  // why the folder does not have all this; empty: it has
    };

private:
    struct Source {
        Content content;
        std::string path;  // empty: only the folder knows of it
        std::string ca;
        std::string stamp;  // of the last reading
        std::string fault;  // of the last reading
        std::chrono::steady_clock::time_point read_at;
        std::future<Result<Content>> reading;
    };

    Result<> recall();
    [[nodiscard]] std::string stem_of(const std::string& key) const;
    void read_in_background(const std::string& key, Source& source);
    void take(Source& source, Result<Content> read);

    std::string folder_;
    bool recalled_ = false;
    std::map<std::string, Source> sources_;  // by a hash of the path, which also names its copies
    ClusterTrust cluster_trust_;
    std::uint64_t version_ = 0;
    std::uint64_t version_taken_ = 0;
};

}  // namespace causeway::certs
