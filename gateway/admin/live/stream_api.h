// GET /v1/stream (docs/reference/monitoring-api.md). While an event stream is open there is a round
// every two seconds: each watched path is fetched once for all readers with the same rights.
// Nothing is kept for a slow reader: it gets a later round's answer, and a count of the messages it
// missed. Admin loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/admin/api/api.h"
#include "gateway/admin/live/peers.h"
#include "gateway/admin/live/stream_text.h"
#include "gateway/admin/live/taps.h"

namespace causeway::live {

class StreamApi final : public TapEvents {
public:
    StreamApi(io::Loop& loop, Clock& clock, api::Api& api, Peers& peers);

    void handle(api::Call& call);
    [[nodiscard]] Taps& taps() { return taps_; }

    void on_subscribed(std::uint64_t owner) override;
    void on_message(std::uint64_t owner, const Message& message, bool retain) override;
    void on_interrupted(std::uint64_t owner, std::string_view why) override;

private:
    struct Watch {
        std::string target;
        bool log = false;
        std::uint64_t question = 0;  // the newest; the answer to another is stale
        std::uint64_t due_round = 0;
        std::size_t sent_hash = 0;
    };
    struct Feed {
        bool tapped = false;
        bool interrupted = false;
        MonoMs second = 0;
        std::uint64_t in_second = 0;
        // What the reader has not been told yet.
        std::uint64_t dropped = 0;
        std::string_view why_dropped;
        std::string why_interrupted;
        bool subscribed = false;
    };
    struct Stream {
        io::HttpRequest request;
        io::HttpResponder responder;
        std::string peer;
        access::Principal who;
        Selection wishes;
        std::vector<Watch> watches{};
        Feed feed{};
        bool quiet = false;  // since the last round

        bool send(std::string_view event);
        void tell_of_feed();
    };
    // Each is a stream's id and the index of its watch.
    using Askers = std::vector<std::pair<std::uint64_t, std::size_t>>;
    using Due = std::map<std::string, Askers>;  // by sharing_key()

    [[nodiscard]] bool has_room_for(const access::Principal& who) const;
    void open(Stream opened);
    void close(std::uint64_t id);
    void round();
    void tend(std::uint64_t id, Stream& stream, Due& due);
    void ask(const Due& due);
    void on_answer(const Askers& askers, std::uint64_t question, const std::string& target,
                   const io::HttpResponse& response);
    static void send_log(Stream& stream, Watch& watch, const Json& page);
    // Sends the list of nodes to the event streams with ids from `first` to `last`.
    void tell_of_nodes(std::uint64_t first, std::uint64_t last);

    io::Loop& loop_;
    Clock& clock_;
    api::Api& api_;
    Peers& peers_;
    Taps taps_;
    io::Timer timer_;
    std::map<std::uint64_t, Stream> streams_;
    std::uint64_t last_id_ = 0;
    std::uint64_t last_question_ = 0;
    std::uint64_t round_ = 0;
};

}  // namespace causeway::live
