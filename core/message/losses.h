// The record of acknowledged messages that the hub has dropped although nobody chose that: why,
// whose, how many and when. A set keeps one until an operator clears it, and the log, the alarm and
// the API all take their words from here (docs/decisions/0060-losses.md). Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/flat.h"
#include "core/base/time.h"

namespace causeway {

// Causes are stored by number. Each comment says what LossRow::whose names.
enum class Loss : std::uint8_t {
    kInboxFull,     // the subscriber's client id
    kWayFull,       // the receiving set
    kRetainedFull,  // the topic
    kQueueFull,     // the queue
    kOutboxFull,    // the sink
    kStreamFull,    // the stream
    kEventsFull,    // the client that the event was about
    kRuleFull,      // the rule with memory
    kSinkGaveUp,    // the sink
    kUnreadable,    // the sending set
    kParkingFull,   // the parking queue
    kSessionEnded,  // the client of an abandoned session
    kInboxEnded,    // the same client, for the messages that waited for it
    kGroupsFull,    // the abandoned consumer group
};
inline constexpr std::size_t kLossCauses = static_cast<std::size_t>(Loss::kGroupsFull) + 1;

struct LossRow {
    Loss cause{};
    std::string whose{};  // An empty name stands for all that have no row of their own.
    std::uint64_t count = 0;
    SetMs first_at = 0;
    SetMs last_at = 0;

    friend bool operator==(const LossRow&, const LossRow&) = default;
};

struct Losses {
    // Once there are this many rows, further names share one row for each cause.
    static constexpr std::size_t kNamedMax = 16;
    static constexpr std::size_t kWhoseBytesMax = 128;

    std::vector<LossRow> rows;  // in the order of their first loss

    // Effect: counts the loss in the row of its cause and name. A count of 0 changes nothing.
    void add(Loss cause, std::string_view whose, std::uint64_t count, SetMs first_at,
             SetMs last_at);
    void add(const Losses& more);

    [[nodiscard]] bool empty() const { return rows.empty(); }
    [[nodiscard]] std::uint64_t count() const;
    [[nodiscard]] std::uint64_t count(Loss cause) const;
    // Returns the largest row with a name, or else the largest. Precondition: there is a row.
    [[nodiscard]] const LossRow& largest() const;
    // The sentence of largest(), and how many more were lost. Precondition: there is a row.
    [[nodiscard]] std::string summary() const;

    friend bool operator==(const Losses&, const Losses&) = default;
};

// The name of a cause in the API and in metrics, such as "inbox_full".
[[nodiscard]] std::string_view loss_name(Loss cause);
[[nodiscard]] std::string_view loss_remedy(Loss cause);
// Says what was lost, whose it was and why, in one harmless line.
[[nodiscard]] std::string loss_sentence(const LossRow& row);

void fields(auto& a, flat::Is<LossRow> auto& v) {
    a.fixed("cause", v.cause);
    a.check("the cause is known", static_cast<std::size_t>(v.cause) < kLossCauses);
    a.string("whose", v.whose);
    a.varint("count", v.count);
    a.varint("first at", v.first_at);
    a.varint("last at", v.last_at);
}

void fields(auto& a, flat::Is<Losses> auto& v) {
    a.list("losses", v.rows, Losses::kNamedMax + kLossCauses);
}

}  // namespace causeway
