// Payloads that do not fit one datagram, in either direction. Pure. Source: «RFC 7959» §2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "gateway/devices/coap/requests.h"

namespace causeway::coap {

// The payloads that a client is sending. Their blocks are told apart by the topic and the option
// Request-Tag («RFC 9175» §3). Without a tag, a new payload ends the one before, and is asked for
// in blocks of another size, so that no block of the old payload can pass for one of the new.
class Uploads {
public:
    static constexpr std::size_t kMax = 16;
    // A client repeats a block for so long («RFC 7252» §4.8.2).
    static constexpr MonoMs kNextBlockMs = 93'000;

    // Takes one block and returns the response; after a refusal the client must begin again.
    // nullopt: it was the last block, and `request` now has the whole payload.
    std::optional<Message> take(Request& request, Block part, std::size_t bytes_max, MonoMs now);
    [[nodiscard]] std::size_t bytes() const;

private:
    struct Upload {
        std::string topic;
        std::string tags;
        std::string payload{};
        MonoMs at = 0;
        unsigned sizes = 0;     // a bit for each exponent that its blocks may have
        bool is_ended = false;  // Replaced by a new payload, but its next block may still come.
    };

    // The block sizes, as bits, of the ended payloads that `upload` cannot be told from.
    [[nodiscard]] unsigned taken_sizes(const Upload& upload, MonoMs now) const;
    // False: keeping the upload would exceed a limit.
    bool keep(Upload upload, std::size_t bytes_max, MonoMs now);

    std::vector<Upload> all_;
};

// A response whose later blocks the client is still to ask for, with any token.
class Download {
public:
    // Returns the response if it fits the block. Else it returns that block, and keeps the rest.
    Message begin(std::string_view path, Message response, Block wanted);
    [[nodiscard]] bool is_for(std::string_view path) const { return whole_ && path == path_; }
    // Precondition: is_for() holds for the request's path.
    Message block(Block wanted);
    // Whether the client has yet to ask for the last block.
    [[nodiscard]] bool is_open() const { return is_open_; }
    void end() {
        whole_.reset();
        is_open_ = false;
    }

private:
    std::string path_;
    std::optional<Message> whole_;
    bool is_open_ = false;
};

[[nodiscard]] Message too_large(std::size_t bytes_max);

}  // namespace causeway::coap
