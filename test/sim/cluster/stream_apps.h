// A run with streams: rules that fill them with what devices publish, producers, consumer groups,
// readers and an administrator. test/sim/history/stream_check.h judges what they saw.
#pragma once

#include <array>
#include <deque>
#include <memory>
#include <set>
#include <string>

#include "core/message/router.h"
#include "test/sim/cluster/stream_consumer.h"
#include "test/sim/cluster/stream_producer.h"

namespace causeway::sim {

class StreamApps {
public:
    // Effect: they begin. `short_of_room`: see StreamRequests.
    StreamApps(World& world, Fleet& fleet, ClusterChecker& logs, bool short_of_room);

    // The rules of one lane. It must not be used after this has ended.
    [[nodiscard]] std::unique_ptr<Router> make_router();

    // Effect: they only finish what they have begun.
    void finish() { requests_.finishing = true; }
    // Empty: all batches are answered, and the groups are stable.
    [[nodiscard]] std::string unfinished() const;
    void stop_consumers();
    // Effect: every partition is read once more.
    void read_all();
    [[nodiscard]] bool has_read_all() const { return listed_ && unread_.empty(); }
    // Effect: fails the world if the history or the sets' summed counts are wrong.
    void judge(const streaming::Totals& counted);
    [[nodiscard]] const StreamTotals& totals() const { return requests_.totals; }

private:
    class Rules;
    enum Role : std::uint8_t {
        kJournal,  // declared by the rules, which fill it without a key
        kKeyed,    // never declared, and filled with a key
        kScratch,  // filled by a rule, and deleted again and again
        kBrief,    // its records expire; it also captures topics
        kLedger,   // is consumed by groups, is truncated, and gets more partitions
        kTable,    // is compacted
        kRoles,
    };

    void act();
    void look(Role role);
    void probe(const StreamPart& part);
    void truncate(const StreamPart& part);
    void grow();
    void renew_scratch();
    void read_rest();
    void note_publishes();

    StreamRequests requests_;
    World& world_;
    std::array<std::string, kRoles> names_;
    std::array<streaming::Settings, kRoles> settings_;
    std::deque<StreamProducer> producers_;
    std::deque<StreamConsumer> consumers_;
    bool listed_ = false;
    std::map<streaming::PartitionId, StreamPart> unread_;
};

}  // namespace causeway::sim
