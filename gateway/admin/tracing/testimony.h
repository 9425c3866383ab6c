// What one node asks the others about traced messages, and what each answers from its ring. Times
// are microseconds since 1970 by the clock of the node that answers. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/trace/trace.h"

namespace causeway::tracing {

inline constexpr std::size_t kMessagesOfAnswerMax = 200;
inline constexpr std::size_t kPlacesMax = 256;

// A message must meet all that is named, and be one of `messages` or `trace_ids` if there are any.
struct Filter {
    std::uint64_t trace = 0;
    std::string client{};
    std::string topic{};
    std::vector<std::uint64_t> messages{};
    std::vector<std::string> trace_ids{};  // 16 bytes each
    // Unless this is empty, one of these traces must have selected the message. Only callers with a
    // scope give it, and those are served from level 22 on.
    std::vector<std::uint64_t> among_traces{};

    [[nodiscard]] bool names_ids() const { return !messages.empty() || !trace_ids.empty(); }
    // Whether only the node that received a message can tell if it matches the filter.
    [[nodiscard]] bool needs_beginning() const {
        return trace != 0 || !client.empty() || !topic.empty() || !among_traces.empty();
    }
};

// How far a reader has come in one ring. A ring numbers its steps from 1.
struct Place {
    std::uint64_t ring = 0;
    std::uint64_t number = 0;
};
using Cursor = std::vector<Place>;

enum class Ask : std::uint8_t {
    kNewest,   // the messages that began before the cursor, newest first
    kChanged,  // the messages with a step after the cursor, oldest change first
    kSteps,    // the steps of Filter::messages
};

struct Question {
    Ask ask{};
    Filter filter{};
    Cursor cursor{};
    std::uint32_t limit = kMessagesOfAnswerMax;
};

struct Noted {
    trace::Step step;
    std::uint64_t number = 0;
    std::int64_t at_us = 0;
};

// What a node has of one message.
struct Record {
    std::vector<Noted> steps{};
    std::uint64_t cut = 0;          // steps beyond the bound of a message
    std::int64_t forgotten_us = 0;  // steps until then may have been overwritten; 0: none
};

struct Hit {
    std::uint64_t message = 0;
    std::uint64_t number = 0;
    std::int64_t at_us = 0;
};

struct Testimony {
    std::uint64_t ring = 0;    // random at each start
    std::uint64_t number = 0;  // of its last step
    std::int64_t now_us = 0;
    std::int64_t started_us = 0;
    std::int64_t marking_us = 0;  // since when it marks messages; now, if it does not yet
    std::int64_t forgotten_us = 0;
    bool more = false;  // hits beyond the limit
    std::vector<Hit> hits{};
    // One for each message that was asked for, in that order. They end early if they are large.
    std::vector<Record> records{};
};

// One node's answer, as the node that asked sees it.
struct Witness {
    std::string node;
    std::optional<Testimony> said{};
    std::int64_t ahead_us = 0;  // how far the node's clock is ahead of ours
};

[[nodiscard]] std::string encode(const Question& question);
[[nodiscard]] std::string encode(const Testimony& testimony);
[[nodiscard]] std::optional<Question> decode_question(std::string_view bytes);
[[nodiscard]] std::optional<Testimony> decode_testimony(std::string_view bytes);

// Ids are the 16 digits of hex_of(), and never 0.
[[nodiscard]] std::optional<std::uint64_t> parse_id(std::string_view text);
[[nodiscard]] std::string trace_id_of(const trace::Mark& mark);
[[nodiscard]] std::string cursor_text(const Cursor& cursor);
[[nodiscard]] std::optional<Cursor> parse_cursor(std::string_view text);

}  // namespace causeway::tracing
