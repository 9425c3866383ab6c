#include "core/state/session/replays.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

// A page for another set scans this many topics, and each costs this much of the entry's bytes.
constexpr std::uint32_t kTopicsPerPageMax = 1'024;
constexpr std::uint64_t kBytesPerScannedTopic = 32;

// While this object lives, the entry reads at most `bytes` more of retained messages.
class ScopedReplayLimit {
public:
    ScopedReplayLimit(Context& context, std::uint64_t bytes)
        : context_(context),
          withheld_bytes_(context.replay_left - std::min(context.replay_left, bytes)) {
        context_.replay_left -= withheld_bytes_;
    }
    ~ScopedReplayLimit() { context_.replay_left += withheld_bytes_; }
    ScopedReplayLimit(const ScopedReplayLimit&) = delete;
    ScopedReplayLimit& operator=(const ScopedReplayLimit&) = delete;

private:
    Context& context_;
    std::uint64_t withheld_bytes_;
};

bool is_paced(const Context& context) {
    return !context.below_level_12() && !CAUSEWAY_BUG(kReplayUnpaced);
}

}  // namespace

bool RetainedReplays::has_nothing_to_replay(const WorkItem& item) const {
    const bool here = item.kind == WorkItem::Kind::kReplay ? item.set.value() == 0
                                                           : item.options == WorkItem::kPage;
    return here && !context_.below_level_12() && retained_messages_.lacks(item.text);
}

std::uint32_t RetainedReplays::continue_replay(WorkItem item, std::uint32_t budget) {
    if (has_nothing_to_replay(item)) {
        if (item.kind == WorkItem::Kind::kReplay) {
            end_replay(item.id);
        }
        return 1;
    }
    const bool reads_here = item.kind == WorkItem::Kind::kPeerReplay || item.set.value() == 0;
    if (reads_here && item.after == ReplayStart::kNotYet && !context_.below_level_21()) {
        item.after = ReplayStart::at(context_.meta.next_work++);
    }
    if (budget == 0 || context_.replay_left == 0) {
        work_list_.add(std::move(item));
        return 0;
    }
    if (item.kind == WorkItem::Kind::kPeerReplay) {
        return replay_for_peer_set(std::move(item), budget);
    }
    Session* session = session_table_.find(item.id);
    if (session == nullptr || subscription_of(*session, item.text) == nullptr) {
        end_replay(item.id);
        return 1;
    }
    if (inbox_store_.must_replay_wait(*session, item.options != 0 && !context_.below_level_3())) {
        // The client is slow or offline and may miss live messages, so the replay skips nothing.
        item.after = std::min(item.after, ReplayStart::kPassesNothing);
        work_list_.park(std::move(item));
        return 1;
    }
    if (item.set.value() != 0) {
        request_page_from_peer_set(item);
        return 1;
    }
    bool more = false;
    const std::uint32_t done = deliver_replay_slice(*session, item, budget, more);
    if (more) {
        work_list_.add(std::move(item));
    } else {
        end_replay(item.id);
    }
    return done;
}

void RetainedReplays::end_replay(std::uint64_t session_id) {
    if (!context_.below_level_12()) {
        work_list_.wake_next_replay(session_id);
    }
}

void RetainedReplays::start_next_page(Session& session) {
    if (page_is_full(session)) {
        work_list_.wake_next_replay(session.id);
    }
    if (session.page_bytes != 0) {
        session.page_bytes = 0;
        session_table_.mark_changed(session);
    }
}

std::uint32_t RetainedReplays::deliver_replay_slice(Session& session, WorkItem& item,
                                                    std::uint32_t budget, bool& more) {
    Subscription subscription;
    subscription.identifier = item.identifier;
    subscription.qos = item.options;
    const bool paced = is_paced(context_);
    std::uint64_t bytes = paced ? kPageBytes - session.page_bytes : context_.replay_left;
    if (subscription.qos != 0 && !context_.below_level_3()) {
        const MessagesAndBytes capacity = inbox_store_.free_capacity(session);
        bytes = std::min(bytes, capacity.bytes);
        budget = static_cast<std::uint32_t>(std::min<std::uint64_t>(budget, capacity.messages));
    }
    const ScopedReplayLimit share(context_, bytes);
    return retained_messages_.visit_slice(item, budget, more, [&](const Outgoing& message) {
        inboxes_.deliver_retained(session, message, subscription, paced);
    });
}

// --- the topics are in another set ---------------------------------------------------------------

void RetainedReplays::request_page_from_peer_set(const WorkItem& item) {
    PeerItem ask;
    ask.kind = PeerItemKind::kPageAsk;
    ask.session = item.id;
    ask.filter = item.text;
    ask.after = item.after_text;
    ask.page.resumed = true;
    ask.page.start = item.after;
    peer_channels_.append(item.set, ask);
}

void RetainedReplays::receive_page(GroupId from, const PeerItem& page) {
    Session* session = session_table_.find(page.session);
    const Subscription* held =
        session == nullptr ? nullptr : subscription_of(*session, page.filter);
    if (held == nullptr) {
        end_replay(page.session);
        return;
    }
    WorkItem rest;
    rest.kind = WorkItem::Kind::kReplay;
    rest.id = session->id;
    rest.set = from;
    rest.text = std::string(page.filter);
    rest.options = held->qos;
    rest.after = page.page.start;
    std::string_view after = page.after;
    const bool has_capacity = !page_is_full(*session);
    ByteReader in(page.page.messages);
    PeerItem one;
    while (has_capacity && !in.at_end() &&
           (held->qos == 0 || !inbox_store_.is_too_full_for_replay(*session)) &&
           decode(in.string(), one)) {
        after = one.topic;
        const Outgoing message = outgoing_of(one, context_.calendar(), context_.now());
        if (!context_.has_expired(message.expires_at)) {
            inboxes_.deliver_retained(*session, message, *held, is_paced(context_));
        }
    }
    if (in.at_end() && page.upto.empty()) {
        end_replay(session->id);
        return;
    }
    rest.after_text = std::string(in.at_end() ? page.upto : after);
    continue_replay(std::move(rest), 1);
}

// --- the session is in another set ---------------------------------------------------------------

void RetainedReplays::receive_page_request(GroupId from, const PeerItem& ask) {
    WorkItem replay;
    replay.kind = WorkItem::Kind::kPeerReplay;
    replay.id = ask.session;
    replay.set = from;
    replay.text = std::string(ask.filter);
    if (ask.kind == PeerItemKind::kRetainedAsk) {
        work_list_.add(std::move(replay));
        return;
    }
    replay.after_text = std::string(ask.after);
    replay.after = ask.page.start;
    replay.options = ask.page.resumed ? WorkItem::kResumedPage : WorkItem::kPage;
    continue_replay(std::move(replay), 1);
}

std::uint32_t RetainedReplays::replay_for_peer_set(WorkItem item, std::uint32_t budget) {
    if (peer_channels_.crowded(item.set)) {
        work_list_.park(std::move(item));
        return 1;
    }
    if (item.options != WorkItem::kAll) {
        return send_page_to_peer_set(item);
    }
    bool more = false;
    const std::uint32_t done =
        retained_messages_.visit_slice(item, budget, more, [&](const Outgoing& message) {
            PeerItem found = peer_item_of(message, PeerItemKind::kRetained, context_.calendar());
            found.session = item.id;
            found.filter = item.text;
            peer_channels_.append(item.set, found);
        });
    if (more) {
        work_list_.add(std::move(item));
    }
    return done;
}

std::uint32_t RetainedReplays::send_page_to_peer_set(WorkItem& item) {
    const std::string after = item.after_text;
    std::string messages;
    std::string one;
    bool more = false;
    const ScopedReplayLimit share(context_, kPageBytes);
    const std::uint32_t done =
        retained_messages_.visit_slice(item, kTopicsPerPageMax, more, [&](const Outgoing& message) {
            one.clear();
            encode(peer_item_of(message, PeerItemKind::kMessage, context_.calendar()), one);
            ByteWriter(messages).string(one);
        });
    context_.count_replay(done * kBytesPerScannedTopic);
    if (more || !messages.empty() || item.options == WorkItem::kResumedPage) {
        PeerItem page;
        page.kind = PeerItemKind::kPage;
        page.session = item.id;
        page.filter = item.text;
        page.after = after;
        if (more) {
            page.upto = item.after_text;
        }
        page.page.messages = messages;
        page.page.start = item.after;
        peer_channels_.append(item.set, page);
    }
    return done;
}

}  // namespace causeway::state
