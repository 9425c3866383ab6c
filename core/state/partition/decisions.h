// How streams are made, changed and deleted: the home decides, and every set follows. Apply thread
// only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/partition/cursors.h"
#include "core/state/partition/intake.h"

namespace causeway::state {

class StreamDecisions {
public:
    StreamDecisions(Context& context, const Peers& peers, StreamDefinitions& definitions,
                    Partitions& partitions, Intake& intake, Cursors& cursors)
        : context_(context),
          peers_(peers),
          definitions_(definitions),
          partitions_(partitions),
          intake_(intake),
          cursors_(cursors) {}

    // Creates or changes a stream. A `declared` one is never retried, so full channels are ignored.
    streaming::Answer define(const streaming::Define& command, bool declared = false);
    streaming::Answer erase(std::string_view name);
    streaming::Answer declare(const streaming::Declare& command);
    // Creates the stream with defaults, here or in its home set. No limit refuses that, since
    // acknowledged records wait for it.
    void request_definition(std::string_view name);

    // Both overloads apply what a stream's home set has decided.
    void apply_decision(const streaming::Definition& definition);
    void apply_decision(const streaming::Erased& erased);

    // Adopts the definitions and deletions of which `other` has a newer revision (reconcile.h).
    void copy_newer_definitions(const StreamDefinitions& other);
    // Repeats the notices that a recovery may have lost. Call it after copy_newer_definitions().
    void repeat_lost_requests();

private:
    [[nodiscard]] bool can_broadcast() const;
    std::uint64_t issue_definition(std::string_view name, const streaming::Settings& settings);
    void put(const streaming::Definition& definition);
    void remove(const streaming::Definition& definition);

    Context& context_;
    const Peers& peers_;
    StreamDefinitions& definitions_;
    Partitions& partitions_;
    Intake& intake_;
    Cursors& cursors_;
};

}  // namespace causeway::state
