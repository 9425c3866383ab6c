// Sends files to the devices of one loop, as HTTP responses or in blocks over MQTT
// (docs/decisions/0098-downloads.md). A connection's requests are served one after the other, in
// steps of about one piece. Events only wake a connection, and all steps are made at the end of a
// turn, as far as the turn's share and the node's rate allow. A connection gets no more while its
// socket has not taken the last step. Loop thread; made and destroyed while the loop does not run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/node_hash_map.h>
#include <absl/functional/function_ref.h>

#include "core/io/timer.h"
#include "gateway/devices/downloads/block_request.h"
#include "gateway/devices/downloads/http_reply.h"
#include "gateway/devices/downloads/node_downloads.h"
#include "gateway/devices/server/download_checks.h"
#include "gateway/devices/server/options.h"
#include "gateway/devices/server/responders.h"
#include "gateway/devices/server/translators.h"

namespace causeway::net {

class Downloads final : public Responder, FileServer {
public:
    // Call after Shard::attach(). The references must outlive this object.
    Downloads(Shard& shard, downloads::NodeDownloads& node, DownloadOptions options,
              std::unique_ptr<files::Reader> reader);

private:
    struct HttpOrder {
        translation::FileRequest request;
        std::optional<shadow::FileUrl> url;
        std::optional<downloads::HttpReply> reply{};  // once its head is written
        bool has_place = false;                       // among DownloadOptions::connections_max
    };
    struct BlockOrder {
        downloads::BlockRequest request;
        std::vector<std::uint64_t> offsets{};  // of the blocks that are due, the last one first
        std::string block{};                   // the start of the next one
    };
    // The result of the last check.
    struct Grant {
        std::string claim;  // the path of a URL, or a device with its command
        DownloadChecks::SharedFile file;
        MonoMs until = 0;
    };
    enum class Wait : std::uint8_t { kRequest, kTurn, kRead, kRetry, kSocket };
    struct Client {
        Connection* connection = nullptr;
        bool speaks_http = false;
        Wait wait = Wait::kRequest;
        std::list<std::variant<HttpOrder, BlockOrder>> orders;
        std::optional<Request> unacknowledged;      // which stops the reading of the connection
        std::optional<downloads::Refusal> refusal;  // of the first order
        Grant grant;
        SharedBytes piece;  // of the granted file
        std::uint64_t piece_offset = 0;
        MonoMs failing_since = 0;  // when a read first had no answer; 0: the last one had
        MonoMs behind_since = 0;   // since when a connection that is not read has taken nothing
        std::string kept_for;      // the device whose URL keeps it open without a login
        io::TimerWheel::Id timer;
    };
    using Place = std::pair<std::uint64_t, std::uint64_t>;  // a virtual time, and a nonce

    // Responder.
    [[nodiscard]] bool serves(Connection& connection, std::string_view topic) const override;
    void on_request(Connection& connection, Request request) override;
    void remove(std::uint64_t nonce) override;

    // FileServer.
    void on_file_request(std::uint64_t nonce, translation::FileRequest request) override;
    void on_writable(std::uint64_t nonce) override;
    [[nodiscard]] Use use_of(std::uint64_t nonce) const override;

    // Null: the connection has no client, or is closed.
    [[nodiscard]] Client* find_open(std::uint64_t nonce);
    // Puts the client in line for a step that will send about so many bytes.
    void wake(Client& client, std::uint64_t bytes = 0);
    void wait_for(Client& client, Wait what, MonoMs delay_ms);
    void on_timer(std::uint64_t nonce);
    void end_turn();

    // Has the client wait until its socket takes more, or closes one that has stalled.
    void wait_for_socket(Client& client);

    // These return the bytes that they have sent, and leave the client woken, waiting or removed.
    std::uint64_t step(Client& client);
    std::uint64_t step(Client& client, HttpOrder& order);
    std::uint64_t step(Client& client, BlockOrder& order);
    // Sends the refusal or the description, if one is due.
    std::uint64_t end_block_order(Client& client, const downloads::BlockRequest& request);

    // Whether the client may have the file. If not, it waits for a check.
    bool is_granted(Client& client, const std::string& key,
                    absl::FunctionRef<DownloadChecks::Claim()> make_claim);
    void on_verdict(Client& client, const std::string& key, DownloadChecks::Verdict verdict);
    // Returns the bytes from `offset` to the end of their piece. If empty, the client waits.
    SharedBytes bytes_at(Client& client, std::uint64_t offset);
    void on_piece(Client& client, std::uint64_t offset, files::Read<SharedBytes> piece);
    // Has the client try again, or refuses its order if that has failed for too long.
    void on_no_answer(Client& client, downloads::Refusal refusal);
    // Writes the head of the response, or of a refusal.
    void begin_reply(Client& client, HttpOrder& order);
    void release_place(HttpOrder& order);
    void note_refusal(Client& client, std::string_view device, const downloads::Refusal& refusal);
    void finish_order(Client& client);

    Shard& shard_;
    downloads::NodeDownloads& node_;
    DownloadOptions options_;
    std::unique_ptr<files::Reader> reader_;
    DownloadChecks checks_;
    absl::node_hash_map<std::uint64_t, Client> clients_;      // by nonce
    absl::flat_hash_map<std::string, std::uint32_t> places_;  // of HTTP, by device
    absl::flat_hash_map<std::string, std::uint32_t> kept_;    // counts Client::kept_for
    // The line is a fair queue. `virtual_bytes_` counts what each waiting client has been sent on
    // average, and a step is due when that count has grown by the step's size. So a device that
    // takes small blocks gets as many bytes as one that takes large ones.
    std::priority_queue<Place, std::vector<Place>, std::greater<>> line_;
    std::vector<Place> woken_;  // joins the line at the next turn's end
    std::uint64_t virtual_bytes_ = 0;
    MonoMs paced_until_ = 0;
    io::Timer pace_timer_;
    io::LoopTimers timers_;
    io::TurnHook hook_;
};

}  // namespace causeway::net
