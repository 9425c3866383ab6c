#include "core/state/queue/topics.h"

#include <algorithm>
#include <set>
#include <vector>

#include "core/base/seeded_bug.h"
#include "core/queue/name.h"
#include "core/state/table/budgets.h"

namespace causeway::state {
namespace {

// A smaller body is copied, since it takes less space than the rows that would share it.
constexpr std::size_t kSharedBodyBytesMin = 64;
// Limits the work of one command, in word comparisons; storing four bytes counts as one. Further
// messages are refused like those for a full queue, and can be sent again.
constexpr std::uint64_t kFanOutCostMax = 8U << 20;

// Returns an upper bound on the cost of matching the message against the subscription.
std::uint64_t cost_of_matching(const mq::Subscription& subscription, const mq::Message& message) {
    const auto words = [](std::string_view key) {
        return 1 + static_cast<std::uint64_t>(std::count(key.begin(), key.end(), '.'));
    };
    std::uint64_t cost = subscription.tags.size() * (1 + message.tags.size() / 8);
    for (const std::string& key : subscription.binding_keys) {
        cost += words(key) * (key.find("#.") == std::string::npos ? 1 : words(message.topic));
    }
    return cost;
}

}  // namespace

bool FanOutTopics::load() {
    bool ok = load_rows_with_prefix(context_.kv, key_of(Table::kTopic), [this](auto key, auto row) {
        return read_row<TopicRow>(row, topics_[std::string(key.substr(1))]);
    });
    for (auto& [name, topic] : topics_) {
        ok = ok && get_row(context_.kv, key_of(Table::kTopicCounts, name), topic.counts);
        update_ledger(topic, {0, 1});
    }
    return ok;
}

void FanOutTopics::update_ledger(const Topic& topic, UsageChange count) {
    context_.ledger.record_change(context_.ledger.open_account(topic.tenant), Budget::kTopics,
                                  count);
}

mq::Fault FanOutTopics::define_topic(std::string_view name, const mq::DefineTopic& command,
                                     mq::Answer& answer) {
    for (const mq::Subscription& subscription : command.settings.subscriptions) {
        if (!is_queue_name(subscription.queue)) {
            return mq::Fault::kInvalid;
        }
    }
    const auto found = topics_.find(name);
    const bool fresh = found == topics_.end();
    answer.number = fresh ? 0 : found->second.revision.number;
    if (!fresh && found->second.settings == command.settings) {
        return mq::Fault::kNone;
    }
    if (command.expected != kAnyRevision && command.expected != answer.number) {
        return mq::Fault::kConflict;
    }
    const std::string_view tenant = context_.holder_of(command.holder);
    if (fresh && !is_within_share_and_quota(
                     context_, claim_for_owner(context_, Budget::kTopics, tenant), 1)) {
        return mq::Fault::kTooMany;
    }
    Topic& topic = topics_[std::string(name)];
    if (fresh) {
        topic.tenant = tenant;
        update_ledger(topic, {0, 1});
    }
    answer.number = context_.meta.next_id++;
    topic.revision = {answer.number, earlier(topic.revision.created_at, context_.date()),
                      context_.date()};
    topic.settings = command.settings;
    topic.counts.dedup_scope_id = fresh ? answer.number : topic.counts.dedup_scope_id;
    put_row<TopicRow>(context_.kv, key_of(Table::kTopic, name), topic);
    put_row(context_.kv, key_of(Table::kTopicCounts, name), topic.counts);
    context_.out->changed_records.push_back(std::string(mq::kTopicChanged).append(name));
    return mq::Fault::kNone;
}

mq::Fault FanOutTopics::erase_topic(std::string_view name) {
    const auto found = topics_.find(name);
    if (found == topics_.end()) {
        return mq::Fault::kNotFound;
    }
    update_ledger(found->second, {1, 0});
    topics_.erase(found);
    context_.kv.erase(key_of(Table::kTopic, name));
    context_.kv.erase(key_of(Table::kTopicCounts, name));
    context_.out->changed_records.push_back(std::string(mq::kTopicChanged).append(name));
    return mq::Fault::kNone;
}

void FanOutTopics::erase_topics_moved_by_split() {
    std::erase_if(topics_, [this](const auto& topic) {
        const bool is_orphaned = context_.is_ghost(topic.first);
        if (is_orphaned) {
            update_ledger(topic.second, {1, 0});
            context_.kv.erase(key_of(Table::kTopic, topic.first));
            context_.kv.erase(key_of(Table::kTopicCounts, topic.first));
        }
        return is_orphaned;
    });
}

mq::Fault FanOutTopics::fan_out(std::string_view name, const mq::FanOut& command,
                                mq::Answer& answer) {
    const auto found = topics_.find(name);
    if (found == topics_.end()) {
        return mq::Fault::kNotFound;
    }
    Topic& topic = found->second;
    std::set<std::string_view> refused_keys;  // some of its queues may be ordered
    const DedupWindow::Scope scope{topic.counts.dedup_scope_id, topic.tenant, name};
    std::uint64_t cost = 0;
    for (const mq::Message& message : command.messages) {
        mq::Outcome outcome{mq::Fault::kFull};
        if (const auto first = deduplication_ids_.find_id(scope.id, message.deduplication_id)) {
            outcome = {{}, true, first->message_number, first->uid};
        } else if (cost < kFanOutCostMax && !refused_keys.contains(message.key) &&
                   deduplication_ids_.fits_tenant_budget(scope, message.deduplication_id)) {
            outcome = fan_out(topic, message, answer.blamed, cost);
            if (outcome.fault == mq::Fault::kNone) {
                deduplication_ids_.remember_id(scope, message.deduplication_id, outcome.n,
                                               outcome.uid);
            }
        }
        if (outcome.fault == mq::Fault::kFull && !message.key.empty()) {
            refused_keys.insert(message.key);
        }
        answer.outcomes.push_back(outcome);
        blocks_.write_changes();
    }
    put_row(context_.kv, key_of(Table::kTopicCounts, name), topic.counts);
    return mq::Fault::kNone;
}

mq::Outcome FanOutTopics::fan_out(Topic& topic, mq::Message message, std::string& blamed,
                                  std::uint64_t& cost) {
    if (message.topic.size() > mq::kIdBytesMax) {
        return {mq::Fault::kInvalid};
    }
    message.first_sent_at = context_.date();
    std::vector<std::string_view> queues;
    std::uint64_t here = 0;
    for (const mq::Subscription& one : topic.settings.subscriptions) {
        cost += cost_of_matching(one, message);
        if (!mq::wants(one, message) ||
            std::find(queues.begin(), queues.end(), one.queue) != queues.end()) {
            continue;
        }
        Enqueuer::SendVolume alone;
        if (const auto fault = enqueuer_.check_send_limits(one.queue, message, alone, topic.tenant);
            fault == mq::Fault::kNone) {
            queues.push_back(one.queue);
            here += enqueuer_.must_forward_to_home(one.queue, message) ? 0 : 1;
        } else if (!CAUSEWAY_BUG(kFanOutInPart)) {
            blamed = one.queue;
            return {fault};
        }
    }
    message.uid = queue_messages_.new_uid();
    StoredMessage shared{message};
    if (here > 1 && unmarked(message.body).size() >= kSharedBodyBytesMin) {
        shared.shared_body_id = blocks_.store_shared_body(message.body, here);
        // Each copy keeps the trace mark, so that tracing need not read the shared body.
        shared.message.body = message.body.substr(0, is_marked(message.body) ? kMarkBytes + 1 : 0);
        shared.shared_body_bytes = message.body.size() - shared.message.body.size();
    }
    for (const std::string_view queue : queues) {
        const StoredMessage copy =
            enqueuer_.must_forward_to_home(queue, message) ? StoredMessage{message} : shared;
        cost += copy.message.bytes() / 4;
        enqueuer_.store_or_forward(queue, copy, 0, topic.tenant);
    }
    ++topic.counts.published;
    topic.counts.published_without_match += queues.empty() ? 1 : 0;
    topic.counts.queued_copies += queues.size();
    return {{}, false, queues.size(), message.uid};
}

}  // namespace causeway::state
