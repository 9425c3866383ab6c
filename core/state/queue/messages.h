// The life of a message in its queue. Every change of its mq::Standing goes through here, so that
// the counts and each key's line of messages stay right (INV-key-order). Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/queue/blocks.h"

namespace causeway::state {

// What a parked message's client id, cause and source count towards parking's share of the disk.
inline constexpr std::uint64_t kParkedOverheadBytes = 256;

class QueueMessages {
public:
    enum class End : std::uint8_t { kAcknowledged, kExpired, kDeadLetter, kRedriven, kPurged };

    QueueMessages(Context& context, QueueParts& parts, DueLists& due_lists, Blocks& blocks)
        : context_(context), parts_(parts), due_lists_(due_lists), blocks_(blocks) {}

    // Effect: the message counts at once, and can be found once it is sealed. Returns its number.
    std::uint64_t stage(Part& part, Stored stored);
    // Effect: stage() in this set's part of the parking queue `queue`, ignoring its limits.
    void park(std::string_view queue, Stored stored);
    // The bytes that were parked since the last call.
    [[nodiscard]] std::uint64_t take_parked_bytes() { return std::exchange(parked_bytes_, 0); }
    // Effect: the part's staged messages become a block.
    void seal(Part& part);
    // Effect: seal() for all parts, and Blocks::write().
    void seal_all();

    // The whole message. Its views are valid until the next call, and as long as the Place.
    mq::Held read(const Place& place);
    // The uid of message `n`, if this is the queue that it was first sent to.
    [[nodiscard]] std::uint64_t uid_of(const Part& part, std::uint64_t n) const;
    // A new uid for a message that is in no queue yet.
    std::uint64_t draw_uid();

    // The message must be ready, or come from next_of_key().
    void lease(const Place& place, SetMs until, std::string_view consumer);
    // Effect: records how the message's lease ended.
    void note_attempt(const Place& place, mq::Attempt::End end, std::string_view note);
    // Effect: a ready, leased or delayed message can be received from `at` on, in its key's turn.
    void give_back(const Place& place, SetMs at);
    // Effect: a live message without a running lease can be received from `at` on. Until then it
    // has a lease that no consumer is given, unless it is in the line of a key.
    void hide(const Place& place, SetMs at);
    // The message must be live (Mark::live()).
    void end(const Place& place, End why);
    // The message must be one that is kept for a rewind.
    void rewind(const Place& place, std::string_view consumer);

    // The first message that waits in the line of this message's key. Nothing if there is none, or
    // if a leased message lies between the number `last` and that one.
    std::optional<Place> next_of_key(const Place& place, std::uint64_t last);
    // Whether a rewind has put an older message into the line of this message's key.
    [[nodiscard]] bool is_preceded(const Place& place);

    // Effect: ends the leases, delays and retentions that are over, while `budget` is above 0.
    void pass_time(Part& part, std::int64_t& budget);
    [[nodiscard]] SetMs next_due(const Part& part);

private:
    struct Line {
        std::string key;
        KeyRow row;
    };

    void set(const Place& place, mq::Standing standing);
    void enter(const Place& place);
    void bring_out(const Place& place);
    void pass_time(const Place& place);
    void expire(const Place& place);
    [[nodiscard]] SetMs next_expiry(const Part& part);
    Line line_of(const Place& place);
    Place first_behind(Part& part, const Line& line);
    void line_up(const Place& place, Line& line);
    void leave(const Place& place, Line& line);
    // Effect: stores the line. Its first waiting message becomes available if no other is out
    // (KeyRow::out), and also if it was given back and only its followers are out.
    void advance(Part& part, Line& line);

    Context& context_;
    QueueParts& parts_;
    DueLists& due_lists_;
    Blocks& blocks_;
    std::vector<Part*> staging_;
    std::uint64_t parked_bytes_ = 0;
    std::string body_;
    std::string attempts_;
};

}  // namespace causeway::state
