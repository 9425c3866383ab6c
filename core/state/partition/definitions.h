// Holds the definitions of all streams, as this set knows them. Apply thread only.
//
// A home gives each decision a revision, which rises, and the sets receive its decisions in order.
// A stream's id is made of its first revision and its name's slot. So the newest revision received
// for each slot tells a deleted stream from one whose definition is still on its way.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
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
    [[nodiscard]] const ByName& by_name() const { return by_name_; }
    [[nodiscard]] bool was_deleted(streaming::Id id) const;
    // Returns the other set that has the partition; 0 if it is here, unknown, or below level 12.
    [[nodiscard]] GroupId other_set_owning_partition(streaming::PartitionId id) const;
    [[nodiscard]] std::uint64_t latest_revision_of_slot(Slot slot) const;
    [[nodiscard]] bool may_add_streams(std::size_t streams, std::size_t partitions,
                                       std::string_view tenant) const;
    [[nodiscard]] const streaming::Captures& topic_capture_filters() const;

    // Returns the stream's definition under a new revision. The partitions must not become fewer.
    [[nodiscard]] streaming::Definition revised_definition(std::string_view name,
                                                           const streaming::Settings& settings);
    // Precondition: no other stream has its name.
    void store_definition(const streaming::Definition& definition);
    void erase_definition(const streaming::Definition& definition);
    // Records the slot's newest revision. Returns false if it or a later one was known already.
    bool record_slot_revision_if_newer(Slot slot, std::uint64_t revision);

private:
    void add_to_memory(const streaming::Definition& definition);
    void notify_gateways_of_change(std::string_view name);
    void update_ledger(const streaming::Definition& definition, bool added);

    Context& context_;
    ByName by_name_;
    std::map<streaming::Id, const streaming::Definition*> by_id_;
    std::map<std::uint64_t, std::uint64_t> latest_revision_by_slot_;
    mutable streaming::Captures cached_capture_filters_;
    mutable bool capture_filters_stale_ = false;
};

}  // namespace causeway::state
