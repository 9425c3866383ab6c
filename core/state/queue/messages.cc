#include "core/state/queue/messages.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/queue/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

using mq::Standing;

std::uint64_t* count_of(mq::Counts& counts, Standing standing) {
    switch (standing) {
        case Standing::kLeased:
            return &counts.leased;
        case Standing::kDelayed:
            return &counts.delayed;
        case Standing::kBehind:
            return &counts.behind;
        case Standing::kKept:
            return &counts.kept;
        default:
            return nullptr;
    }
}

std::string with_number(std::string key, std::uint64_t n) {
    ByteWriter(key).key_u64(n);
    return key;
}

std::uint64_t hashed_uid(GroupId set, std::uint64_t id, std::uint64_t n) {
    const std::array<std::uint64_t, 3> all{set.value(), id, n};
    return hash64({reinterpret_cast<const char*>(all.data()), sizeof(all)}) | 1;
}

std::string attempts_key(const MessageRef& place) {
    return key_of(Table::kAttempts, place.part.storage, place.n());
}

}  // namespace

std::uint64_t QueueMessages::stage(Part& part, Stored stored) {
    if (part.staged_count == 0) {
        ByteWriter(part.staged).varint(context_.now());
        staging_.push_back(&part);
        parts_.mark_dirty(part);
    }
    if (!stored.message.delay_s && part.settings().delay_s != 0) {
        stored.message.delay_s = part.settings().delay_s;
    }
    RowCodec<Stored>::write(stored, part.staged);
    ++part.tail;
    steps::queued(context_, part, stored.message);
    ++part.counts.messages;
    ++part.counts.sent;
    ++context_.counters().queue.made;
    part.counts.bytes += stored.bytes();
    part.staged_bytes += stored.bytes();
    if (++part.staged_count == kBlockMessagesMax || part.staged_bytes >= kBlockBytes) {
        seal_block(part);
    }
    return part.tail;
}

void QueueMessages::park(std::string_view queue, Stored stored) {
    Part& part = parts_.open(queue);
    part.parking = true;
    stored.message.delay_s = 0;
    parked_bytes_ += stored.bytes() + kParkedOverheadBytes;
    stage(part, stored);
}

void QueueMessages::seal_block(Part& part) {
    if (part.staged_count == 0) {
        return;
    }
    part.staged_count = 0;
    part.staged_bytes = 0;
    Block& block = blocks_.add(part, part.tail, std::exchange(part.staged, {}));
    for (std::size_t i = 0; i < block.size(); ++i) {
        if (const std::uint32_t delay_s = block.messages[i].message.delay_s.value_or(0)) {
            block.marks[i].until = block.sent_at + ms_of(delay_s);
        }
        enqueue(MessageRef{part, block, i});
    }
}

void QueueMessages::seal_blocks() {
    for (Part* part : staging_) {
        seal_block(*part);
    }
    staging_.clear();
    blocks_.write();
}

std::uint64_t QueueMessages::uid_of(const Part& part, std::uint64_t n) const {
    return hashed_uid(part.divided ? part.origin : context_.layout.self(), part.id, n);
}

std::uint64_t QueueMessages::new_uid() {
    return hashed_uid(context_.layout.self(), 0, context_.meta.next_id++);
}

mq::Held QueueMessages::read(const MessageRef& place) {
    const Mark& mark = place.mark();
    const Calendar& calendar = context_.calendar();
    mq::Held held{place.n(),
                  mark.lease,
                  mark.standing,
                  calendar.date(place.block.sent_at),
                  calendar.date(mark.first_received_at),
                  calendar.date(mark.until),
                  mark.receive_count,
                  place.stored().message};
    mq::Message& message = held.message;
    message.delay_s.reset();
    message.uid = message.uid != 0 ? message.uid : uid_of(place.part, held.n);
    message.first_sent_at = earlier(message.first_sent_at, held.sent_at);
    if (const std::uint64_t id = place.stored().body_id) {
        CW_CHECK(context_.kv.get(key_of(Table::kSharedBody, id), body_));
        message.body = body_;
    }
    if (mark.has_attempts) {
        CW_CHECK(context_.kv.get(attempts_key(place), attempts_));
        message.attempts = attempts_;
    }
    return held;
}

void QueueMessages::set_standing(const MessageRef& place, Standing standing) {
    Mark& mark = blocks_.mutable_mark(place);
    if (std::uint64_t* count = count_of(place.part.counts, mark.standing)) {
        --*count;
    }
    if (std::uint64_t* count = count_of(place.part.counts, standing)) {
        ++*count;
    }
    if (standing >= Standing::kKept) {
        mark = Mark{};
    }
    mark.standing = standing;
}

// Waiting consumers are woken for a delayed message too, and so learn when to ask again.
void QueueMessages::make_available(const MessageRef& place) {
    set_standing(place,
                 place.mark().until > context_.now() ? Standing::kDelayed : Standing::kReady);
    std::vector<std::string>& ready = context_.out->ready_queues;
    if (ready.empty() || ready.back() != place.part.name) {
        ready.push_back(place.part.name);
    }
}

void QueueMessages::enqueue(const MessageRef& place) {
    if (!place.part.settings().ordered || place.stored().message.key.empty()) {
        make_available(place);
        return;
    }
    blocks_.mutable_mark(place).keyed = true;
    KeyBacklog backlog = backlog_of(place);
    if (backlog.row.out == 0) {
        ++backlog.row.out;
        make_available(place);
    } else {
        add_to_backlog(place, backlog);
    }
    advance_backlog(place.part, backlog);
}

void QueueMessages::lease(const MessageRef& place, SetMs until, std::string_view consumer) {
    if (place.mark().standing == Standing::kBehind) {
        KeyBacklog backlog = backlog_of(place);
        leave_backlog(place, backlog);
        backlog.row.from = place.n() + 1;
        ++backlog.row.out;
        if (!context_.below_level_12()) {
            std::vector<std::uint64_t>& all = backlog.row.followers;
            all.insert(std::lower_bound(all.begin(), all.end(), place.n()), place.n());
        }
        advance_backlog(place.part, backlog);
    }
    set_standing(place, Standing::kLeased);
    Mark& mark = blocks_.mutable_mark(place);
    mark.lease = context_.meta.next_id++;
    mark.at = context_.now();
    mark.until = until;
    mark.first_received_at = earlier(mark.first_received_at, mark.at);
    mark.consumer = consumer;
    ++mark.receive_count;
    steps::leased(context_, place);
}

void QueueMessages::note_attempt(const MessageRef& place, mq::Attempt::End end,
                                 std::string_view note) {
    Mark& mark = blocks_.mutable_mark(place);
    std::string before(place.stored().message.attempts);
    CW_CHECK(!mark.has_attempts || context_.kv.get(attempts_key(place), before));
    std::vector<mq::Attempt> all = mq::attempts_of(before);
    const Calendar& calendar = context_.calendar();
    all.push_back({calendar.date(mark.at), calendar.date(std::min(mark.until, context_.now())), end,
                   mark.consumer, note});
    std::string row;
    for (std::size_t i = all.size() - std::min(all.size(), mq::kAttemptsMax); i < all.size(); ++i) {
        mq::append(all[i], row);
    }
    context_.kv.put(attempts_key(place), row);
    mark.has_attempts = true;
    steps::released(context_, place, end, note);
}

void QueueMessages::requeue(const MessageRef& place, SetMs at) {
    blocks_.mutable_mark(place).until = at;
    if (!place.mark().keyed) {
        make_available(place);
        return;
    }
    KeyBacklog backlog = backlog_of(place);
    leave_backlog(place, backlog);
    if (CAUSEWAY_BUG(kKeyFreedByRetry) && at > context_.now()) {
        advance_backlog(place.part, backlog);
    }
    add_to_backlog(place, backlog);
    advance_backlog(place.part, backlog);
}

void QueueMessages::hide(const MessageRef& place, SetMs at) {
    if (place.mark().standing == Standing::kLeased) {
        note_attempt(place, mq::Attempt::End::kTimedOut, {});
    }
    if (place.mark().keyed || at <= context_.now()) {
        requeue(place, at);
        return;
    }
    set_standing(place, Standing::kLeased);
    Mark& mark = blocks_.mutable_mark(place);
    mark.lease = context_.meta.next_id++;
    mark.at = context_.now();
    mark.until = at;
}

void QueueMessages::end(const MessageRef& place, End why) {
    steps::ended(context_, place, why);
    if (place.mark().keyed) {
        KeyBacklog backlog = backlog_of(place);
        leave_backlog(place, backlog);
        advance_backlog(place.part, backlog);
    }
    if (place.mark().has_attempts) {
        context_.kv.erase(attempts_key(place));
    }
    mq::Counts& counts = place.part.counts;
    Counters& all = context_.counters();
    --counts.messages;
    counts.bytes -= place.stored().bytes();
    switch (why) {
        case End::kAcknowledged:
        case End::kRedriven:
            ++(why == End::kRedriven ? counts.redriven : counts.acknowledged);
            ++all.queue.acknowledged;
            break;
        case End::kExpired:
            ++counts.expired;
            ++all.queue.expired;
            context_.note_expiry(Expiry::kRetention, place.part.name);
            break;
        case End::kDeadLetter:
            ++counts.dead_lettered;
            ++all.queue.dead_lettered;
            break;
        case End::kPurged:
            ++counts.purged;
            ++all.queue.evicted;
            break;
    }
    const std::uint32_t rewind_s = why == End::kAcknowledged ? place.part.settings().rewind_s : 0;
    set_standing(place, rewind_s != 0 ? Standing::kKept : Standing::kGone);
    if (rewind_s != 0) {
        Mark& mark = blocks_.mutable_mark(place);
        mark.at = context_.now();
        // The time is rounded up to a second, so that the messages of a block expire together.
        mark.until = (mark.at + 999) / 1000 * 1000 + ms_of(rewind_s);
        counts.kept_bytes += place.stored().bytes();
    }
}

void QueueMessages::rewind(const MessageRef& place, std::string_view consumer) {
    mq::Counts& counts = place.part.counts;
    counts.kept_bytes -= place.stored().bytes();
    counts.bytes += place.stored().bytes();
    ++counts.messages;
    ++counts.rewound;
    steps::note(context_, place.stored().message.body, steps::Kind::kQueued,
                steps::queue(place.part.name), "again, by a rewind");
    ++context_.counters().queue.made;
    set_standing(place, Standing::kGone);
    if (!consumer.empty() && !CAUSEWAY_BUG(kRewindForEverybody)) {
        Mark& mark = blocks_.mutable_mark(place);
        mark.reserved = true;
        mark.consumer = consumer;
    }
    enqueue(place);
}

// --- time ---------------------------------------------------------------------------------------

SetMs QueueMessages::next_expiry(const Part& part) {
    if (part.settings().retention_s == 0) {
        return 0;
    }
    const DueLists::Row oldest = due_lists_.first(part.storage, DueList::kLive);
    const SetMs due = oldest.at + ms_of(part.settings().retention_s);
    return oldest.n == 0 ? 0 : context_.calendar().end_of(oldest.at, due);
}

SetMs QueueMessages::next_due(const Part& part) {
    return earlier(due_lists_.first(part.storage, DueList::kDue).at, next_expiry(part));
}

void QueueMessages::run_due_work(Part& part, std::int64_t& budget) {
    for (SetMs due = next_due(part); budget > 0 && due != 0 && due <= context_.now();
         due = next_due(part)) {
        const DueList list = due == next_expiry(part) ? DueList::kLive : DueList::kDue;
        Block& block = blocks_.at(part, due_lists_.first(part.storage, list).n);
        budget -= block.cost();
        for (std::size_t i = 0; i < block.size(); ++i) {
            if (list == DueList::kDue) {
                run_due_work(MessageRef{part, block, i});
            } else if (block.marks[i].live()) {
                expire(MessageRef{part, block, i});
            }
        }
        blocks_.write();
    }
}

// An endpoint's queue parks what expires, because no user has chosen its default retention.
void QueueMessages::expire(const MessageRef& place) {
    const Part& part = place.part;
    if (context_.below_level_21() || !context_.parks() || !part.settings().called ||
        part.settings().retention_s != kEndpointRetentionS ||
        !part.name.starts_with(kEndpointPrefix)) {
        return end(place, End::kExpired);
    }
    mq::Message message = read(place).message;
    message.reason = "the endpoint has not taken it for a day";
    message.source = part.name;
    const std::string queue = parking_queue("queue", part.name);
    steps::given_up(context_, message.body, steps::queue(part.name), queue, message.reason);
    park(queue, Stored{message});
    end(place, End::kDeadLetter);
}

void QueueMessages::run_due_work(const MessageRef& place) {
    const Mark& mark = place.mark();
    if (mark.until > context_.now()) {
        return;
    }
    if (mark.standing == Standing::kLeased) {
        note_attempt(place, mq::Attempt::End::kTimedOut, {});
        requeue(place, mark.until);
    } else if (mark.standing == Standing::kDelayed) {
        make_available(place);
    } else if (mark.standing == Standing::kKept) {
        const SetMs due = std::min(mark.until, mark.at + ms_of(place.part.settings().rewind_s));
        if (const SetMs end = context_.calendar().end_of(mark.at, due); end > context_.now()) {
            blocks_.mutable_mark(place).until = end;
            return;
        }
        place.part.counts.kept_bytes -= place.stored().bytes();
        set_standing(place, Standing::kGone);
    }
}

// --- the lines of keys --------------------------------------------------------------------------

// Two keys with one hash would share a backlog, which keeps the order of both.
QueueMessages::KeyBacklog QueueMessages::backlog_of(const MessageRef& place) {
    KeyBacklog backlog{key_of(Table::kKey, place.part.storage, hash64(place.stored().message.key)),
                       {}};
    get_row(context_.kv, backlog.key, backlog.row);
    return backlog;
}

MessageRef QueueMessages::first_in_backlog(Part& part, const KeyBacklog& backlog) {
    std::uint64_t n = 0;
    context_.kv.scan(with_number(backlog.key, backlog.row.from), after_prefix(backlog.key),
                     [&](std::string_view key, std::string_view) {
                         n = ByteReader(key.substr(backlog.key.size())).key_u64();
                         return false;
                     });
    const std::optional<MessageRef> first = blocks_.find(part, n);
    CW_CHECK(first.has_value());
    return *first;
}

void QueueMessages::add_to_backlog(const MessageRef& place, KeyBacklog& backlog) {
    context_.kv.put(with_number(backlog.key, place.n()), {});
    backlog.row.from =
        backlog.row.behind++ == 0 ? place.n() : std::min(backlog.row.from, place.n());
    set_standing(place, Standing::kBehind);
}

void QueueMessages::leave_backlog(const MessageRef& place, KeyBacklog& backlog) {
    if (place.mark().standing == Standing::kBehind) {
        context_.kv.erase(with_number(backlog.key, place.n()));
        --backlog.row.behind;
        return;
    }
    --backlog.row.out;
    std::erase(backlog.row.followers, place.n());
    if (place.mark().ahead) {
        blocks_.mutable_mark(place).ahead = false;
        backlog.row.ahead = 0;
    }
}

void QueueMessages::advance_backlog(Part& part, KeyBacklog& backlog) {
    KeyRow& row = backlog.row;
    if (row.ahead != 0 && row.followers.empty()) {
        const std::optional<MessageRef> alone = blocks_.find(part, std::exchange(row.ahead, 0));
        CW_CHECK(alone.has_value());
        blocks_.mutable_mark(*alone).ahead = false;
        if (alone->mark().standing == Standing::kReady) {
            make_available(*alone);  // wakes consumers that take no runs
        }
    }
    if (row.behind != 0 && row.out == row.followers.size() &&
        (row.out == 0 || row.from < row.followers.front())) {
        const MessageRef first = first_in_backlog(part, backlog);
        // A rewound message was in no run, so it waits until no other message is out.
        const bool ahead = row.out != 0 && first.n() < row.followers.front() &&
                           first.mark().lease != 0 && !first.mark().reserved;
        if (row.out == 0 || ahead) {
            leave_backlog(first, backlog);
            row.from = first.n() + 1;
            row.ahead = ahead ? first.n() : 0;
            ++row.out;
            blocks_.mutable_mark(first).ahead = ahead;
            make_available(first);
        }
    }
    if (row.out == 0) {
        context_.kv.erase(backlog.key);
    } else {
        put_row(context_.kv, backlog.key, row);
    }
}

std::optional<MessageRef> QueueMessages::next_of_key(const MessageRef& place, std::uint64_t last) {
    const KeyBacklog backlog = backlog_of(place);
    if (backlog.row.behind == 0) {
        return std::nullopt;
    }
    const MessageRef next = first_in_backlog(place.part, backlog);
    const std::vector<std::uint64_t>& leased = backlog.row.followers;
    const auto later = std::upper_bound(leased.begin(), leased.end(), last);
    return later != leased.end() && *later < next.n() ? std::nullopt : std::optional(next);
}

bool QueueMessages::has_older_in_key(const MessageRef& place) {
    if (!place.mark().keyed || place.part.counts.rewound == 0) {
        return false;
    }
    const KeyBacklog backlog = backlog_of(place);
    return backlog.row.behind != 0 && backlog.row.from < place.n();
}

}  // namespace causeway::state
