#include "core/message/losses.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/strings/str_cat.h>

#include "core/base/one_line.h"

namespace causeway {
namespace {

struct LossWords {
    const char* name;
    const char* what;
    const char* whose;
    const char* why;
    const char* remedy;
};

// The rows are in the order of Loss.
constexpr std::array<LossWords, kLossCauses> kLossWords{{
    {"inbox_full", "message", "for the client", "the inbox was full",
     "Let the client acknowledge faster, or end its session. Or give inboxes more room, with a "
     "larger disk or limits.all_inboxes_bytes_max, and raise limits.inbox_bytes_max and "
     "limits.inbox_messages_max if you have set them."},
    {"way_full", "message", "for the set", "the way between two sets was full",
     "Bring the receiving set back, and see that the sending set has disk space. `causeway cluster "
     "status` shows both."},
    {"retained_full", "retained message", "of the topic",
     "the limit of retained messages was reached",
     "Clear retained messages, or give them more room."},
    {"queue_full", "message", "for the queue", "the queue was full",
     "Start or add consumers, or give the queue more room."},
    {"outbox_full", "message", "for the sink", "the outbox was full",
     "Fix or resume the sink, or give its outbox more room."},
    {"stream_full", "record", "for the stream", "the stream or the way to it was full",
     "Shorten the retention of streams, or give them more room."},
    {"events_full", "event", "about the client", "too many waited for the rules",
     "Make the rules that read events cheaper, and see that the node has disk space."},
    {"rule_full", "run", "of the rule", "rules with memory were at their limit",
     "Use fewer or cheaper rules with memory, and see that the node has disk space."},
    {"sink_gave_up", "message", "for the sink",
     "the sink gave up and had no queue for dead letters",
     "Remove the sink's retry.max_age_s, turn limits.park_failures on, or give it a dead_letter "
     "queue. The log says why it gave up."},
    {"unreadable", "item", "from the set", "the receiving set could not read the bytes",
     "This is damage or a defect of the hub. Keep the logs of all nodes, and report it."},
    {"parking_full", "parked message", "of the queue", "the limit of parked messages was reached",
     "Fix the sink or rule, and redrive or purge its parking queue. Or raise "
     "limits.parked_bytes_max."},
    {"session_abandoned", "session", "of the client",
     "the client had long been absent and room ran short",
     "If such clients do return, raise limits.session_abandoned_after_s, or give the hub more "
     "sessions or a larger disk. Otherwise have them ask for a session expiry, or set "
     "limits.session_expiry_max_s."},
    {"inbox_abandoned", "message", "for the client", "its abandoned session was ended to make room",
     "If such clients do return, raise limits.session_abandoned_after_s, or give the hub more "
     "sessions or a larger disk."},
    {"groups_full", "committed offset", "of the consumer group",
     "the group had long been unused and a new one needed its room",
     "Delete the groups that nobody needs, and give consumers a group id that stays the same. "
     "`causeway group list` shows them."},
}};

const LossWords& loss_words(Loss cause) { return kLossWords.at(static_cast<std::size_t>(cause)); }

}  // namespace

void Losses::add(Loss cause, std::string_view whose, std::uint64_t count, SetMs first_at,
                 SetMs last_at) {
    if (count == 0) {
        return;
    }
    whose = whose.substr(0, kWhoseBytesMax);
    const auto fits = [&](const LossRow& row) { return row.cause == cause && row.whose == whose; };
    auto row = std::ranges::find_if(rows, fits);
    if (row == rows.end() && rows.size() >= kNamedMax) {
        whose = {};
        row = std::ranges::find_if(rows, fits);
    }
    if (row == rows.end()) {
        rows.push_back({cause, std::string(whose), count, first_at, last_at});
        return;
    }
    row->count += count;
    row->first_at = std::min(row->first_at, first_at);
    row->last_at = std::max(row->last_at, last_at);
}

void Losses::add(const Losses& more) {
    for (const LossRow& row : more.rows) {
        add(row.cause, row.whose, row.count, row.first_at, row.last_at);
    }
}

std::uint64_t Losses::count() const {
    std::uint64_t sum = 0;
    for (const LossRow& row : rows) {
        sum += row.count;
    }
    return sum;
}

std::uint64_t Losses::count(Loss cause) const {
    std::uint64_t sum = 0;
    for (const LossRow& row : rows) {
        sum += row.cause == cause ? row.count : 0;
    }
    return sum;
}

const LossRow& Losses::largest() const {
    return *std::ranges::max_element(
        rows, {}, [](const LossRow& row) { return std::pair(!row.whose.empty(), row.count); });
}

std::string Losses::summary() const {
    const LossRow& most = largest();
    const std::uint64_t others = count() - most.count;
    return loss_sentence(most) +
           (others == 0 ? "" : absl::StrCat(" It lost ", others, " more elsewhere."));
}

std::string_view loss_name(Loss cause) { return loss_words(cause).name; }
std::string_view loss_remedy(Loss cause) { return loss_words(cause).remedy; }

std::string loss_sentence(const LossRow& row) {
    const LossWords& words = loss_words(row.cause);
    return absl::StrCat(
        "The hub lost ", row.count, " ", words.what, row.count == 1 ? "" : "s",
        row.whose.empty() ? "" : absl::StrCat(" ", words.whose, " '", one_line(row.whose), "'"),
        ", because ", words.why, ".");
}

}  // namespace causeway
