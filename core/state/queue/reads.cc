#include "core/state/queue/reads.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

namespace causeway::state {
namespace {

using QueryKind = mq::Query::Kind;

constexpr std::size_t kViewBytes = 512U << 10;  // a page ends once it has this size
constexpr std::int64_t kBrowseBudget = 8192;    // in MessageBlock::scan_cost()

mq::QueueView view_of(const QueuePart& part) {
    return {part.name, part.definition.revision, part.settings(), part.counts, 0, {}};
}

bool is_listed(const QueuePart& part, const mq::Query& query) {
    switch (query.kind) {
        case QueryKind::kCalledQueues:
            return part.settings().called;
        case QueryKind::kSourceQueues:
            return part.settings().dead_letter == query.name;
        case QueryKind::kAlikeQueues:
            return absl::EqualsIgnoreCase(part.name, query.name) && part.name != query.name;
        default:
            return true;
    }
}

auto first_of_page(auto& by_name, std::string_view prefix, const std::string& after) {
    return after.compare(prefix) < 0 ? by_name.lower_bound(prefix) : by_name.upper_bound(after);
}

bool page_is_full(std::size_t names, std::size_t bytes, const mq::Query& query) {
    return names >= std::clamp<std::size_t>(query.max, 1, mq::kBatchMax) || bytes >= kViewBytes;
}

// Returns the queue names that equal `name` except for case, in order. It follows only prefixes
// that exist, since every new queue and every request for an unknown one calls it.
std::vector<std::string> spellings_of(const QueueParts::ByName& all, std::string_view name) {
    std::vector<std::string> found{""};
    for (const char letter : name) {
        std::vector<std::string> longer;
        for (const std::string& begun : found) {
            for (const char next :
                 std::set{absl::ascii_toupper(letter), absl::ascii_tolower(letter)}) {
                if (const auto at = all.lower_bound(begun + next);
                    at != all.end() && at->first.starts_with(begun + next)) {
                    longer.push_back(begun + next);
                }
            }
        }
        found = std::move(longer);
    }
    std::erase_if(found, [&all](const std::string& one) { return !all.contains(one); });
    return found;
}

}  // namespace

mq::View QueueReads::answer_query(const mq::Query& query, const Calendar& calendar) {
    mq::View view;
    QueuePart* part = queue_parts_.find_part(query.name);
    if (query.kind > QueryKind::kOlderMessages) {
        view.fault = mq::Fault::kInvalid;
    } else if (query.kind == QueryKind::kTopic || query.kind == QueryKind::kTopics) {
        list_topics(query, view);
    } else if (query.kind >= QueryKind::kQueues && query.kind <= QueryKind::kAlikeQueues) {
        list_queues(query, view);
    } else if (part == nullptr) {
        view.fault = mq::Fault::kNotFound;
    } else if (query.kind == QueryKind::kQueue) {
        mq::QueueView& queue = view.queues.emplace_back(view_of(*part));
        queue.oldest_sent_at =
            calendar.date(due_lists_.first_row(part->storage_id, DueList::kUnacknowledged).at);
        queue.jobs = part->jobs_row.jobs;
        for (mq::Job& job : queue.jobs) {
            job.started_at = calendar.date(job.started_at);
        }
    } else if (query.kind == QueryKind::kTransaction) {
        transactions_.add_transaction_to_view(*part, query.after, view);
    } else if (query.kind == QueryKind::kTransactions) {
        transactions_.list_transactions(*part, query, view);
    } else if (part->was_moved_by_split(query.filter.n)) {
        view.fault = mq::Fault::kMoved;
    } else if (part->has_legacy_items()) {
        view.fault = mq::Fault::kUpgrading;
    } else {
        query.kind == QueryKind::kOlderMessages ? count_older_messages(*part, query, calendar, view)
                                                : browse_messages(*part, query, calendar, view);
        blocks_.write_changes();  // writes nothing, but trims the block cache
    }
    return view;
}

void QueueReads::list_queues(const mq::Query& query, mq::View& view) {
    const std::string_view prefix =
        query.kind <= QueryKind::kCalledQueues ? query.name : std::string_view();
    std::size_t bytes = 0;
    const auto add = [&](QueuePart& part) {
        if (!is_listed(part, query)) {
            return;
        }
        view.more = page_is_full(view.queues.size(), bytes, query);
        if (!view.more) {
            bytes += view.queues.emplace_back(view_of(part)).settings.document.size();
        }
    };
    if (query.kind == QueryKind::kAlikeQueues) {
        for (const std::string& name : spellings_of(queue_parts_.by_name(), query.name)) {
            if (name > query.after) {
                add(*queue_parts_.find_part(name));
            }
        }
        return;
    }
    for (auto at = first_of_page(queue_parts_.by_name(), prefix, query.after);
         at != queue_parts_.by_name().end() && at->first.starts_with(prefix) && !view.more; ++at) {
        add(at->second);
    }
}

void QueueReads::list_topics(const mq::Query& query, mq::View& view) const {
    const bool one = query.kind == QueryKind::kTopic;
    std::string encoded;
    for (auto at = first_of_page(topics_.by_name(), query.name, query.after);
         at != topics_.by_name().end() &&
         (one ? at->first == query.name : at->first.starts_with(query.name));
         ++at) {
        if (page_is_full(view.topics.size(), encoded.size(), query)) {
            view.more = true;
            return;
        }
        const FanOutTopics::Topic& topic = at->second;
        view.topics.push_back({at->first, topic.revision, topic.settings, topic.counts.published,
                               topic.counts.published_without_match, topic.counts.queued_copies});
        RowCodec<TopicRow>::write(topic, encoded);
    }
    if (one && view.topics.empty()) {
        view.fault = mq::Fault::kNotFound;
    }
}

bool QueueReads::add_message_to_view(const MessageRef& ref, const mq::Query& query,
                                     const Calendar& calendar, mq::View& view) {
    const bool asked = query.kind == QueryKind::kMessages
                           ? ref.delivery_state().is_unacknowledged()
                           : ref.delivery_state().standing == mq::Standing::kKept;
    if (!asked || !matches_filter(query.filter, ref, calendar)) {
        return false;
    }
    mq::Held held = queue_messages_.read_message(ref);
    held.lease = 0;
    mq::append(held, view.messages);
    if (!calendar.changes.empty()) {
        view.set_times.push_back(ref.block.sent_at);
    }
    return true;
}

void QueueReads::count_older_messages(QueuePart& part, const mq::Query& query,
                                      const Calendar& calendar, mq::View& view) {
    const SetMs sent_before =
        query.filter.sent_before - calendar.offset();  // the date stands for an age
    mq::Counts& counts = view.queues.emplace_back().counts;
    const auto rows = due_lists_.rows_after(part.storage_id, DueList::kUnacknowledged,
                                            {query.cursor.at, query.cursor.n}, mq::kBatchMax);
    std::int64_t budget = kBrowseBudget;
    for (const DueLists::Row& row : rows) {
        if (row.at >= sent_before || budget <= 0) {
            view.more = row.at < sent_before;
            return;
        }
        const MessageBlock& block = blocks_.block_ending_at(part, row.n);
        for (std::size_t i = 0; i < block.message_count(); ++i) {
            if (block.delivery_states[i].is_unacknowledged()) {
                ++counts.messages;
                counts.bytes += block.messages[i].bytes();
            }
        }
        budget -= block.scan_cost();
        view.cursor = {row.at, row.n};
    }
    view.more = rows.size() == mq::kBatchMax;
}

void QueueReads::browse_messages(QueuePart& part, const mq::Query& query, const Calendar& calendar,
                                 mq::View& view) {
    view.cursor = query.cursor;
    view.rank = part.set_id_for_browse_order;
    if (query.filter.n != 0) {
        if (const std::optional<MessageRef> only = blocks_.find_message(part, query.filter.n)) {
            add_message_to_view(*only, query, calendar, view);
        }
        return;
    }
    const DueList list =
        query.kind == QueryKind::kMessages ? DueList::kUnacknowledged : DueList::kKeptForRewind;
    const auto [sent_from, sent_before] = sent_time_bounds(query.filter, calendar);
    const DueLists::Row from =
        std::max(DueLists::Row{query.cursor.at, query.cursor.n}, DueLists::Row{sent_from, 0});
    const auto rows = due_lists_.rows_after(part.storage_id, list, from, mq::kBatchMax);
    std::uint32_t left = std::clamp(query.max, 1U, mq::kReceiveMax);
    std::int64_t budget = kBrowseBudget;
    for (const DueLists::Row& row : rows) {
        if (sent_before != 0 && row.at >= sent_before) {
            return;
        }
        MessageBlock& block = blocks_.block_ending_at(part, row.n);
        for (std::size_t i = 0; i < block.message_count(); ++i) {
            const MessageRef ref{part, block, i};
            // A full page looks for a further message, so that no empty page follows it.
            if (mq::View further;
                budget <= 0 || view.messages.size() >= kViewBytes ||
                (left == 0 && add_message_to_view(ref, query, calendar, further))) {
                view.more = true;
                return;
            }
            if (left != 0 && DueLists::Row{row.at, ref.number()} > from) {
                left -= add_message_to_view(ref, query, calendar, view) ? 1 : 0;
                view.cursor = {row.at, ref.number()};
            }
        }
        budget -= block.scan_cost();
    }
    view.more = rows.size() == mq::kBatchMax;
}

}  // namespace causeway::state
