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

    // A `declared` stream is not asked for again, so a full peer channel does not refuse it.
    streaming::Answer define(const streaming::Define& command, bool declared = false);
    streaming::Answer erase(std::string_view name);
    streaming::Answer declare(const streaming::Declare& command);
    // Effect: the stream is made with defaults, here or by its home. No limit refuses that, since
    // records that were acknowledged wait for it.
    void want(std::string_view name);

    // These two apply what a stream's home has decided.
    void follow(const streaming::Definition& definition);
    void follow(const streaming::Erased& erased);

    // For reconcile.h. Effect: where `other` has heard later decisions, they hold here too.
    void catch_up(const StreamDefinitions& other);
    // Call after catch_up() with all sets. Effect: nothing waits for a notice that was lost.
    void ask_again();

private:
    [[nodiscard]] bool can_tell_others() const;
    std::uint64_t decide(std::string_view name, const streaming::Settings& settings);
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
