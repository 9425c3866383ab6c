// The streams of all sets as one: their definitions and partitions. SetClient has the rules for
// callbacks.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "gateway/streams/client/calls.h"

namespace causeway::partitions {

using StreamPtr = std::shared_ptr<const streaming::Definition>;

struct Survey {
    SetMs now = 0;
    std::vector<streaming::PartitionStatus> partitions;  // ascending
    std::vector<GroupId> missing;                        // sets that did not answer
};

class Catalog {
public:
    // `stream` is null if there is a fault.
    using Known = absl::AnyInvocable<void(Fault fault, const StreamPtr& stream)>;
    using Listed = absl::AnyInvocable<void(Fault fault, const std::vector<StreamPtr>& streams)>;
    // An Edit returns false to change nothing.
    using Edit = absl::AnyInvocable<bool(streaming::Settings& settings)>;

    explicit Catalog(Calls& calls) : calls_(calls) {}

    // The cached stream, which stays until the loop learns of a change. Null: use find().
    [[nodiscard]] StreamPtr cached(std::string_view name) const;
    // Calls `known` at once if the stream is cached(). The absence of a stream is never cached.
    void find(std::string_view name, Known known);
    // As find(), but the stream has every change() and erase() that was answered before, on
    // whichever node. The cache serves for a short lease, and while the home does not answer.
    void find_leased(std::string_view name, Known known);
    // Asks the stream's home set, or another set while the home has no leader. The result has every
    // change that was answered before, on whichever node.
    void find_fresh(std::string_view name, Known known);
    // All streams by name, as up to date as with find_fresh().
    void list(Listed listed);
    // The partitions of one stream, or of all streams if `stream` is 0.
    void survey(streaming::Id stream, absl::AnyInvocable<void(const Survey&)> done);

    // create(), change() and erase() answer when the other sets have the change, or after 2 s.
    // The last two then wait until every lease on the former definition has ended.
    void create(std::string_view name, const streaming::Settings& settings, Known done);
    // Effect: reads, edits and defines the stream, and starts over after a concurrent change. The
    // fault is kInvalid if `edit` returned false.
    void change(std::string_view name, Edit edit, Known done);
    void erase(std::string_view name, absl::AnyInvocable<void(Fault)> done);

    // Effect: drops the stream from the cache. Call it when a partition was answered kNotFound.
    void forget(std::string_view name);
    // For Records::watch().
    void on_changed(GroupId set, const std::vector<std::string>& keys);

private:
    struct Cached {
        StreamPtr stream;
        MonoMs leased_until = 0;
    };

    [[nodiscard]] Where reachable(Where preferred) const;
    void list_from(Where set, std::vector<StreamPtr> streams, Listed listed);
    void define(const streaming::Define& command, Known done);
    // Calls `done` when every set above `after` has the home set's `revision`, or at `until`.
    void await_sets(const std::string& name, std::uint64_t revision, bool erased, GroupId after,
                    MonoMs until, absl::AnyInvocable<void()> done);

    Calls& calls_;
    absl::flat_hash_map<std::string, Cached> cache_;
};

}  // namespace causeway::partitions
