// The queues of all sets as one: their definitions, counts and jobs. SetClient has the rules for
// callbacks.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gateway/queues/client/calls.h"
#include "gateway/queues/client/deletion.h"
#include "gateway/queues/client/document.h"

namespace causeway::queues {

struct Definition {
    // kNone, kNotFound, kUpgrading or kUnavailable. With a fault the rest has its defaults.
    mq::Fault fault{};
    mq::Revision revision;
    mq::Settings settings;  // its `document` and `called` are made from `document` below
    Document document;
    Deletion would_delete{};  // only of a change that was refused for it
};

// Whether a change may delete messages at once.
enum class Deleting : std::uint8_t { kRefused, kConfirmed };

struct Description : Definition {
    SetMs now = 0;
    mq::Counts counts;
    SetMs oldest_sent_at = 0;
    std::vector<mq::Job> jobs;     // oldest first, each summed over the sets
    std::vector<GroupId> missing;  // sets that did not answer
};

// Changes of queues, counted by a hash of the name.
using ChangeCounts = std::array<std::atomic<std::uint64_t>, 256>;

class Catalog {
public:
    using Known = absl::AnyInvocable<void(const Definition& definition)>;
    // Edits a definition, whose fault is kNone or kNotFound. Returns false to change nothing.
    using Edit = absl::AnyInvocable<bool(Definition& definition)>;

    explicit Catalog(Calls& calls) : calls_(calls) {}
    // Effect: catalogs of other loops that share `counts` see this catalog's changes at once, and
    // not only when the leader tells them. Call before the first use.
    void share(std::shared_ptr<ChangeCounts> counts) { changes_ = std::move(counts); }

    // A definition stays cached until it changes, 4 s at most. Null: not cached; ask find().
    [[nodiscard]] std::shared_ptr<const Definition> cached(std::string_view queue) const;
    // Calls `known` at once if the queue is cached(). A queue's absence is never cached. An
    // unreachable home gives kUnavailable, unless the other sets say that the queue spreads or has
    // a standby.
    void find(std::string_view queue, Known known);
    void describe(std::string_view queue, absl::AnyInvocable<void(const Description&)> done);
    // A page of one of the four lists of queues, merged over the sets and by name.
    void list(const mq::Query& query, Calls::Seen seen);

    // Effect: reads, edits and stores the definition, and retries after a concurrent change. `done`
    // comes when the other sets have followed, or after 2 s. Fault kInvalid: `edit` said false,
    // or the change would delete something, as Definition::would_delete says.
    // A new queue gets `holder`, and any other keeps its own.
    void change(std::string_view queue, Edit edit, Known done, std::string holder = {},
                Deleting deleting = Deleting::kRefused);
    // Effect: deletes the queue. `done` comes when the other sets have followed, or after 2 s.
    void erase(std::string_view queue, absl::AnyInvocable<void(mq::Fault)> done);

    // For Records::watch().
    void on_changed(const std::vector<std::string>& keys);
    // Effect: `changed` is called with what on_changed() gets. It must live as long as the loop
    // runs.
    using Changed = absl::AnyInvocable<void(const std::vector<std::string>& keys)>;
    void watch(Changed changed) { watchers_.push_back(std::move(changed)); }

private:
    struct Change;
    struct Cached {
        std::shared_ptr<const Definition> definition;
        MonoMs until = 0;
        std::uint64_t changes = 0;  // the queue's change count before it was read
    };

    [[nodiscard]] std::atomic<std::uint64_t>& changes_of(std::string_view queue) const;
    void keep(const std::string& queue, const Definition& definition, std::uint64_t changes);
    void find_without_home(std::string_view queue, Known known);
    void try_change(const std::shared_ptr<Change>& change);
    void define_unless_deleting(const std::shared_ptr<Change>& change, const mq::Settings& held);
    void define(const std::shared_ptr<Change>& change);
    // Calls `done` when every set has `revision` or a later one; for 0, when none has the queue.
    void await_sets(const std::string& queue, std::uint64_t revision, MonoMs until,
                    absl::AnyInvocable<void()> done);

    Calls& calls_;
    std::shared_ptr<ChangeCounts> changes_ = std::make_shared<ChangeCounts>();
    absl::flat_hash_map<std::string, Cached> cache_;
    std::size_t cache_bytes_ = 0;  // that were put in since it was last emptied
    std::vector<Changed> watchers_;
};

}  // namespace causeway::queues
