// A run: what one connection published in a row at QoS 1 to one set, as one command
// (docs/formats/commands.md, "Runs"). It stands for one Publish for each of its messages, and takes
// as many numbers of its command channel. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/command.h"
#include "core/message/output.h"

namespace causeway {

// A gateway ends a run at kRunMessagesMax, or with the message that brings it to kRunBytesMax.
inline constexpr std::size_t kRunMessagesMax = 256;
inline constexpr std::size_t kRunBytesMax = 64U << 10;

// Members with the same name as in Publish have the same meaning.
struct PublishRun {
    std::uint64_t epoch = 0;
    std::string_view client_id;
    bool of_version_5 = false;  // MQTT 5.0; otherwise the set ignores the packet ids
    std::string_view topic;     // until a message names another
    // For the router only; empty in the log.
    std::string_view username;
    std::string_view peer_host;
    std::string_view device;
    std::string_view routed;    // { RunRouted }, in the order of the messages; it may end early
    std::string_view messages;  // { RunMessage }; last, so that more can be appended to the command
    std::uint64_t cover = 0;
    bool at_home = false;
    std::string_view tenant_and_member{};  // It becomes Publish::holder. Only the leader sets it.

    [[nodiscard]] std::string_view key() const { return at_home ? client_id : topic; }
};

struct RunMessage {
    std::string_view topic;  // empty: that of the message before
    std::string_view body;
    std::uint32_t expiry_s = 0;
    std::uint16_t packet_id = 0;
    bool retain = false;
    bool resent = false;
};

// What the rules made of one message.
struct RunRouted {
    std::string_view outputs;
    std::uint64_t rule_version = 0;
};

// These encode and decode a run as the functions of command.h do other commands.
void encode(const CommandHeader& header, const PublishRun& command, std::string& out);
bool decode(ByteReader& in, PublishRun& out);
void append_run_message(const RunMessage& message, std::string& out);
void append_run_routed(const RunRouted& routed, std::string& out);
// Each takes one record off the front of `in`; false at the end or on bad bytes.
bool next_run_message(ByteReader& in, RunMessage& out);
bool next_run_routed(ByteReader& in, RunRouted& out);

// Gives the commands that a run stands for, one after the other.
class RunReader {
public:
    // The bytes that `run` views must outlive the reader.
    RunReader(const CommandHeader& header, const PublishRun& run);

    // Effect: goes to the next message, or to the first. False: at the end, or at bad bytes.
    bool next();

    [[nodiscard]] const CommandHeader& header() const { return header_; }
    [[nodiscard]] const Publish& publish() const { return publish_; }
    // Whether the current message has the topic of the one before. False for the first.
    [[nodiscard]] bool repeats_topic() const { return repeats_topic_; }
    // The encoded messages after the current one.
    [[nodiscard]] std::string_view rest() const { return messages_.rest(); }

private:
    CommandHeader header_;
    Publish publish_;
    ByteReader messages_;
    ByteReader routed_;
    bool of_version_5_;
    bool begun_ = false;
    bool repeats_topic_ = false;
};

// One result answers `count` numbers of a run, from its own on. Its detail holds a count above 1.
void set_range(CommandResult& result, std::uint64_t count);
[[nodiscard]] std::uint64_t range_of(const CommandResult& result);

// The detail of kRejected is the count 1 and then the reason in `outputs`, also outside a run. A
// repeated result may have no detail, and so no reason.
void set_reason(CommandResult& result, std::string_view outputs);
[[nodiscard]] inline std::string_view reason_in(std::string_view detail) {
    return detail.substr(detail.empty() ? 0 : 1);
}

}  // namespace causeway
