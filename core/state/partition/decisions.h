// Creates, changes and deletes streams. A stream's home set decides, and every set follows. Apply
// thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/partition/cursors.h"
#include "core/state/partition/intake.h"

namespace causeway::state {

class StreamLifecycle {
public:
    StreamLifecycle(Context& context, const Peers& peers, StreamDefinitions& definitions,
                    Partitions& partitions, RecordIntake& intake, StreamJobs& stream_jobs)
        : context_(context),
          peers_(peers),
          definitions_(definitions),
          partitions_(partitions),
          record_intake_(intake),
          stream_jobs_(stream_jobs) {}

    // Creates or changes a stream. A `declared` one is never retried, so full channels are ignored.
    streaming::Answer define_stream(const streaming::Define& command, bool declared = false);
    streaming::Answer erase_stream(std::string_view name);
    // Deletes a stream of this home, even if channels are full. Returns the deletion's revision.
    std::uint64_t broadcast_deletion(std::string_view name);
    streaming::Answer apply_rule_declaration(const streaming::Declare& command);
    // Creates the stream with defaults, here or in its home set. No limit refuses that, since
    // acknowledged records wait for it.
    void create_stream_with_defaults(std::string_view name);

    void apply_home_set_decision(const streaming::Definition& definition);
    void apply_home_set_decision(const streaming::Erased& erased);

    // Adopts the definitions and deletions of which `other` has a newer revision (reconcile.h).
    void copy_newer_definitions(const StreamDefinitions& other);
    // Repeats the notices that a recovery may have lost. Call it after copy_newer_definitions().
    void resync_sets_after_recovery();

private:
    std::uint64_t broadcast_new_revision(std::string_view name,
                                         const streaming::Settings& settings);
    void install_definition(const streaming::Definition& definition);
    void remove_stream(const streaming::Definition& definition);

    Context& context_;
    const Peers& peers_;
    StreamDefinitions& definitions_;
    Partitions& partitions_;
    RecordIntake& record_intake_;
    StreamJobs& stream_jobs_;
};

}  // namespace causeway::state
