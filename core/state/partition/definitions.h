// The definitions of all streams, as this set knows them. Apply thread only.
//
// A home gives each decision a revision, which rises, and the sets hear its decisions in order. A
// stream's id is made of its first revision and its name's slot. So the newest revision heard for
// each slot tells a deleted stream from one whose definition is still on its way.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/state/table/context.h"
#include "core/streaming/captures.h"
#include "core/streaming/model.h"

namespace causeway::state {

class StreamDefinitions {
public:
    using ByName = std::map<std::string, streaming::Definition, std::less<>>;

    explicit StreamDefinitions(Context& context) : context_(context) {}
    bool load();

    [[nodiscard]] const streaming::Definition* find(std::string_view name) const;
    [[nodiscard]] const streaming::Definition* find(streaming::Id id) const;
    [[nodiscard]] const ByName& all() const { return by_name_; }
    [[nodiscard]] bool was_deleted(streaming::Id id) const;
    // From level 9 on, the other set that has the partition. 0: this one, or it is not known yet.
    [[nodiscard]] GroupId elsewhere(streaming::PartitionId id) const;
    [[nodiscard]] std::uint64_t heard(Slot slot) const;
    [[nodiscard]] bool has_room(std::size_t streams, std::size_t partitions,
                                std::string_view holder) const;
    [[nodiscard]] const streaming::Captures& captures() const;

    // For the home. Effect: takes a revision. Precondition: the partitions do not become fewer.
    [[nodiscard]] streaming::Definition revise(std::string_view name,
                                               const streaming::Settings& settings);
    // Precondition: no other stream has its name.
    void put(const streaming::Definition& definition);
    void erase(const streaming::Definition& definition);
    // False: this revision or a later one was heard before.
    bool hear(Slot slot, std::uint64_t revision);

private:
    void keep(const streaming::Definition& definition);
    void tell_changed(std::string_view name);
    // Effect: the stream comes into the ledger, or leaves it.
    void enter(const streaming::Definition& definition, bool comes);

    Context& context_;
    ByName by_name_;
    std::map<streaming::Id, const streaming::Definition*> by_id_;
    std::map<std::uint64_t, std::uint64_t> heard_;  // by slot
    // Collected from the definitions when captures() is called.
    mutable streaming::Captures captures_;
    mutable bool captures_stale_ = false;
};

}  // namespace causeway::state
