// Holds the topics that fan out to queues. A topic is in the set of its name, and so are the
// copies of its messages: they come with one entry, and share their body. Apply thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/state/queue/sending.h"

namespace causeway::state {

class FanOutTopics {
public:
    struct Topic : TopicRow {
        TopicCounts counts;
    };
    using ByName = std::map<std::string, Topic, std::less<>>;

    FanOutTopics(Context& context, Blocks& blocks, QueueMessages& messages, Enqueuer& enqueuer,
                 DedupWindow& ids)
        : context_(context),
          blocks_(blocks),
          queue_messages_(messages),
          enqueuer_(enqueuer),
          deduplication_ids_(ids) {}
    // Returns false if a row is damaged.
    bool load();

    mq::Fault define_topic(std::string_view name, const mq::DefineTopic& command,
                           mq::Answer& answer);
    mq::Fault erase_topic(std::string_view name);
    mq::Fault fan_out(std::string_view name, const mq::FanOut& command, mq::Answer& answer);
    void erase_topics_moved_by_split();
    [[nodiscard]] const ByName& by_name() const { return topics_; }

private:
    void update_ledger(const Topic& topic, UsageChange count);
    mq::Outcome fan_out(Topic& topic, mq::Message message, std::string& blamed,
                        std::uint64_t& cost);

    Context& context_;
    Blocks& blocks_;
    QueueMessages& queue_messages_;
    Enqueuer& enqueuer_;
    DedupWindow& deduplication_ids_;
    ByName topics_;
};

}  // namespace causeway::state
