#include "core/state/partition/decisions.h"

#include <algorithm>

#include "core/streaming/settings.h"

namespace causeway::state {
namespace {

// Another way to choose partitions breaks a stream's order once, so only a request changes it.
streaming::Settings with_partitioning(const Context& context, streaming::Settings wanted,
                                      const streaming::Definition* known) {
    using streaming::PartitionBy;
    PartitionBy& by = wanted.partition_by;
    if (!context.since(kLevelOfLeaps)) {
        by = PartitionBy::kUnset;
    } else if (by == PartitionBy::kUnset && known != nullptr) {
        by = known->settings.partition_by;
    } else if (by == PartitionBy::kUnset) {
        by = wanted.compacts ? PartitionBy::kTopic : PartitionBy::kPublisher;
    }
    return wanted;
}

// Returns the settings with what a command has left to the home.
streaming::Settings completed(const Context& context, streaming::Settings wanted,
                              const streaming::Definition* known) {
    using streaming::RetentionKind;
    RetentionKind& kind = wanted.retention_kind;
    if (!context.since(kLevelOfWrittenAges)) {
        kind = RetentionKind::kUnset;
    } else if (kind == RetentionKind::kUnset && known != nullptr) {
        kind = known->settings.retention_kind;
    } else if (kind == RetentionKind::kUnset) {
        kind = has_written_age(wanted) ? RetentionKind::kWritten : RetentionKind::kDefault;
    }
    return with_partitioning(context, std::move(wanted), known);
}

}  // namespace

bool StreamDecisions::can_tell_others() const {
    return std::ranges::all_of(context_.layout.others(),
                               [this](GroupId set) { return peers_.has_room_for_control(set); });
}

streaming::Answer StreamDecisions::define(const streaming::Define& command, bool declared) {
    using streaming::Fault;
    const streaming::Definition* known = definitions_.find(command.name);
    streaming::Settings settings = completed(context_, command.settings, known);
    settings.holder =
        known == nullptr ? context_.holder_of(command.settings.holder) : known->settings.holder;
    if (!context_.layout.owns(command.name) || !streaming::is_stream_name(command.name) ||
        !problem_of(settings).empty()) {
        return {Fault::kInvalid};
    }
    if (known == nullptr && command.expected != 0) {
        return {Fault::kNotFound};
    }
    if (known != nullptr && command.expected != known->revision) {
        return {command.expected == 0 ? Fault::kExists : Fault::kConflict};
    }
    if (known != nullptr && known->settings == settings) {
        return {Fault::kNone, known->revision};
    }
    const std::size_t before = known == nullptr ? 0 : known->slots.size();
    if (settings.partitions < before) {
        return {Fault::kInvalid};
    }
    if (!definitions_.has_room(known == nullptr ? 1 : 0, settings.partitions - before,
                               settings.holder)) {
        return {Fault::kTooMany};
    }
    if (!declared && !can_tell_others()) {
        return {Fault::kFull};
    }
    return {Fault::kNone, decide(command.name, settings)};
}

streaming::Answer StreamDecisions::erase(std::string_view name) {
    using streaming::Fault;
    if (!context_.layout.owns(name) || definitions_.find(name) == nullptr) {
        return {Fault::kNotFound};
    }
    if (!can_tell_others()) {
        return {Fault::kFull};
    }
    const streaming::Erased erased{name, context_.meta.next_id++};
    follow(erased);
    intake_.tell_others(erased);
    return {Fault::kNone, erased.revision};
}

streaming::Answer StreamDecisions::declare(const streaming::Declare& command) {
    const streaming::Definition* known = definitions_.find(command.name);
    if (!context_.layout.owns(command.name)) {
        if (known == nullptr) {
            // An older program would not pass on what it does not know.
            streaming::Declare passed{command.name, command.settings};
            if (!context_.since(kLevelOfWrittenAges)) {
                passed.settings.retention_kind = {};
            }
            intake_.tell(context_.layout.owner(command.name), passed);
        }
        return {};
    }
    streaming::Define wanted{command.name, 0, command.settings};
    if (known != nullptr) {
        wanted.expected = known->revision;
        if (context_.since(kLevelOfWrittenAges)) {
            wanted.settings = declared_over(known->settings, command.settings, command.left_out);
            if (command.unconfirmed && keeps_less(known->settings, wanted.settings)) {
                wanted.settings = with_retention_of(known->settings, wanted.settings);
            }
        }
        wanted.settings.partitions =
            std::max(wanted.settings.partitions, known->settings.partitions);
    }
    const streaming::Answer answer = define(wanted, true);
    if (answer.fault != streaming::Fault::kTooMany) {
        return answer;
    }
    // Its retention matters more than its partitions: the default one would delete records.
    wanted.settings.partitions = known == nullptr ? 1 : known->settings.partitions;
    return define(wanted, true);
}

void StreamDecisions::want(std::string_view name) {
    if (!context_.layout.owns(name)) {
        intake_.tell(context_.layout.owner(name), streaming::Wanted{name});
    } else if (definitions_.find(name) == nullptr) {
        decide(name, completed(context_, {}, nullptr));
    }
}

std::uint64_t StreamDecisions::decide(std::string_view name, const streaming::Settings& settings) {
    const streaming::Definition definition = definitions_.revise(name, settings);
    intake_.tell_others(definition);
    follow(definition);
    return definition.revision;
}

void StreamDecisions::follow(const streaming::Definition& definition) {
    if (definitions_.hear(slot_of(definition.name), definition.revision)) {
        put(definition);
    }
}

void StreamDecisions::follow(const streaming::Erased& erased) {
    const streaming::Definition* known = definitions_.find(erased.name);
    if (definitions_.hear(slot_of(erased.name), erased.revision) && known != nullptr) {
        remove(*known);
    }
}

void StreamDecisions::put(const streaming::Definition& definition) {
    intake_.seal();
    if (const streaming::Definition* known = definitions_.find(definition.name);
        known != nullptr && known->id != definition.id) {
        remove(*known);
    }
    definitions_.put(definition);
    partitions_.give_away(definition.id);
    std::vector<streaming::cursor::Cursor> ends;
    for (std::uint32_t index = 0; index < definition.slots.size(); ++index) {
        if (context_.layout.owner(definition.slots[index]) == context_.layout.self()) {
            ends.push_back({index, partitions_.open({definition.id, index}).end});
        }
    }
    cursors_.follow(definition, ends);
    intake_.release(*definitions_.find(definition.name));
}

void StreamDecisions::remove(const streaming::Definition& definition) {
    intake_.seal();
    cursors_.drop(definition.id);
    partitions_.doom(definition.id);
    definitions_.erase(definition);
}

void StreamDecisions::catch_up(const StreamDefinitions& other) {
    const auto is_behind = [&](std::string_view name) {
        return definitions_.heard(slot_of(name)) < other.heard(slot_of(name));
    };
    for (auto at = definitions_.all().begin(); at != definitions_.all().end();) {
        const streaming::Definition& own = at++->second;
        if (is_behind(own.name) && other.find(own.name) == nullptr) {
            remove(own);
        }
    }
    for (const auto& [name, definition] : other.all()) {
        if (is_behind(name)) {
            put(definition);
        }
    }
    for (std::uint16_t slot = 0; slot < kSlots; ++slot) {
        definitions_.hear(Slot(slot), other.heard(Slot(slot)));
    }
}

void StreamDecisions::ask_again() {
    for (const auto& [id, partition] : partitions_.all()) {
        if (!partition.doomed && definitions_.find(id.stream) == nullptr) {
            partitions_.doom(id.stream);
        }
    }
    for (const std::string& name : intake_.awaited()) {
        want(name);
    }
    // The end of the entry tells of a set that is still full.
    if (!definitions_.all().empty()) {
        intake_.tell_others(streaming::Crowded{false});
    }
    intake_.set_full(context_.layout.self(), false);
    for (const GroupId set : context_.layout.others()) {
        intake_.set_full(set, false);
    }
}

}  // namespace causeway::state
