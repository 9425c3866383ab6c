#include "core/state/partition/definitions.h"

#include "core/state/partition/model.h"
#include "core/state/table/budgets.h"

namespace causeway::state {

bool StreamDefinitions::load() {
    return load_table_rows<streaming::Definition>(
               context_.kv, Table::kStreamDefinition,
               [this](ByteReader, const auto& row) { add_to_memory(row); }) &&
           load_table_rows<std::uint64_t>(context_.kv, Table::kStreamHeard,
                                          [this](ByteReader key, std::uint64_t row) {
                                              latest_revision_by_slot_[key.key_u64()] = row;
                                          });
}

const streaming::Definition* StreamDefinitions::find(std::string_view name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : &found->second;
}

const streaming::Definition* StreamDefinitions::find(streaming::Id id) const {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? nullptr : found->second;
}

bool StreamDefinitions::was_deleted(streaming::Id id) const {
    return find(id) == nullptr &&
           id / kSlots <= latest_revision_of_slot(Slot(static_cast<std::uint16_t>(id % kSlots)));
}

GroupId StreamDefinitions::other_set_owning_partition(streaming::PartitionId id) const {
    const streaming::Definition* stream = find(id.stream);
    if (context_.below_level_12() || stream == nullptr || id.index >= stream->slots.size()) {
        return {};
    }
    const GroupId set = context_.layout.owner(stream->slots[id.index]);
    return set == context_.layout.self() ? GroupId() : set;
}

std::uint64_t StreamDefinitions::latest_revision_of_slot(Slot slot) const {
    const auto found = latest_revision_by_slot_.find(slot.value());
    return found == latest_revision_by_slot_.end() ? 0 : found->second;
}

bool StreamDefinitions::record_slot_revision_if_newer(Slot slot, std::uint64_t revision) {
    if (revision <= latest_revision_of_slot(slot)) {
        return false;
    }
    latest_revision_by_slot_[slot.value()] = revision;
    put_row(context_.kv, key_of(Table::kStreamHeard, slot.value()), revision);
    return true;
}

bool StreamDefinitions::may_add_streams(std::size_t streams, std::size_t partitions,
                                        std::string_view tenant) const {
    const auto fits = [&](Budget budget, std::size_t need) {
        return need == 0 ||
               is_within_share_and_quota(context_, claim_for_owner(context_, budget, tenant), need);
    };
    return fits(Budget::kStreams, streams) && fits(Budget::kPartitions, partitions);
}

void StreamDefinitions::update_ledger(const streaming::Definition& definition, bool added) {
    OwnerAccount& account = context_.ledger.open_account(definition.settings.holder);
    const auto change = [added](std::size_t count) {
        return added ? UsageChange{0, count} : UsageChange{count, 0};
    };
    context_.ledger.record_change(account, Budget::kStreams, change(1));
    context_.ledger.record_change(account, Budget::kPartitions, change(definition.slots.size()));
}

const streaming::Captures& StreamDefinitions::topic_capture_filters() const {
    if (std::exchange(capture_filters_stale_, false)) {
        auto captures = std::make_shared<std::vector<streaming::Capture>>();
        for (const auto& [name, stream] : by_name_) {
            for (const std::string& filter : stream.settings.captures) {
                captures->push_back({.filter = filter, .stream = name});
            }
        }
        cached_capture_filters_ = captures->empty() ? nullptr : std::move(captures);
    }
    return cached_capture_filters_;
}

streaming::Definition StreamDefinitions::revised_definition(std::string_view name,
                                                            const streaming::Settings& settings) {
    const streaming::Definition* known = find(name);
    streaming::Definition next = known == nullptr ? streaming::Definition{} : *known;
    next.revision = context_.meta.next_id++;
    next.settings = settings;
    if (known == nullptr) {
        next.name = name;
        next.id = next.revision * kSlots + slot_of(name).value();
        next.created_at = context_.now();
    }
    for (auto i = static_cast<std::uint32_t>(next.slots.size()); i < settings.partitions; ++i) {
        next.slots.push_back(streaming::slot_of_partition(name, i, settings.partitions));
    }
    return next;
}

void StreamDefinitions::add_to_memory(const streaming::Definition& definition) {
    streaming::Definition& kept = by_name_[definition.name];
    if (!kept.name.empty()) {
        update_ledger(kept, false);
    }
    update_ledger(definition, true);
    capture_filters_stale_ =
        capture_filters_stale_ || kept.settings.captures != definition.settings.captures;
    kept = definition;
    by_id_[kept.id] = &kept;
}

void StreamDefinitions::store_definition(const streaming::Definition& definition) {
    add_to_memory(definition);
    put_row(context_.kv, key_of(Table::kStreamDefinition, definition.name), definition);
    notify_gateways_of_change(definition.name);
}

void StreamDefinitions::erase_definition(const streaming::Definition& definition) {
    context_.kv.erase(key_of(Table::kStreamDefinition, definition.name));
    notify_gateways_of_change(definition.name);
    update_ledger(definition, false);
    capture_filters_stale_ = capture_filters_stale_ || !definition.settings.captures.empty();
    by_id_.erase(definition.id);
    by_name_.erase(by_name_.find(definition.name));
}

void StreamDefinitions::notify_gateways_of_change(std::string_view name) {
    context_.out->changed_records.push_back(std::string(streaming::kStreamChanged).append(name));
}

}  // namespace causeway::state
