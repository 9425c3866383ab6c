#include "gateway/devices/coap/blocks.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/check.h"
#include "core/base/concat.h"
#include "core/base/hash.h"

namespace causeway::coap {

Message too_large(std::size_t bytes_max) {
    Message response = response_to({413, "with its topic, the message is too large"});
    response.add(Option::kSize1, static_cast<std::uint32_t>(bytes_max));
    return response;
}

std::size_t Uploads::bytes() const {
    std::size_t bytes = 0;
    for (const Upload& one : all_) {
        bytes += one.payload.size();
    }
    return bytes;
}

unsigned Uploads::taken_sizes(const Upload& upload, MonoMs now) const {
    unsigned sizes = 0;
    for (const Upload& one : all_) {
        const bool counts = one.is_ended && now < one.at + kNextBlockMs && upload.tags.empty();
        sizes |= counts && one.topic == upload.topic ? one.sizes : 0;
    }
    return sizes;
}

// One whose next block may still come must stay, or that block could join a later payload.
bool Uploads::keep(Upload upload, std::size_t bytes_max, MonoMs now) {
    while (all_.size() == kMax || bytes() + upload.payload.size() > 2 * bytes_max) {
        const auto oldest = std::ranges::min_element(all_, {}, &Upload::at);
        if (now < oldest->at + kNextBlockMs) {
            return false;
        }
        all_.erase(oldest);
    }
    upload.at = now;
    all_.push_back(std::move(upload));
    return true;
}

std::optional<Message> Uploads::take(Request& request, Block part, std::size_t bytes_max,
                                     MonoMs now) {
    Upload upload{request.message.topic, request.tags};
    const bool is_stray = part.number != 0 && (taken_sizes(upload, now) >> part.exponent & 1U) != 0;
    const auto open = std::ranges::find_if(all_, [&](const Upload& one) {
        return !one.is_ended && one.topic == upload.topic && one.tags == upload.tags;
    });
    if (open != all_.end() && !is_stray && part.number != 0) {
        upload = std::move(*open);
        all_.erase(open);
    } else if (open != all_.end() && part.number == 0 && part.more) {
        open->payload = std::string();
        open->is_ended = true;
        if (!upload.tags.empty()) {  // A client uses a tag again only when its payload is over.
            all_.erase(open);
        }
    }
    const std::string& piece = request.message.payload;
    if (part.offset() != upload.payload.size()) {
        return response_to(
            {408, is_stray ? "another payload for this topic has begun: send Request-Tag"
                           : concat("block ", part.number, " is out of order: begin at 0")});
    }
    if (part.more ? piece.size() != part.size() : piece.size() > part.size()) {
        return response_to({400, "a block has another size than its option says"});
    }
    if (request.announced_bytes > bytes_max || upload.payload.size() + piece.size() > bytes_max) {
        return too_large(bytes_max);
    }
    upload.payload.append(piece);
    if (!part.more) {
        request.message.payload = std::move(upload.payload);
        return std::nullopt;
    }
    upload.sizes |= 1U << part.exponent;
    const unsigned free_sizes = ~taken_sizes(upload, now) & ((2U << part.exponent) - 1);
    if (free_sizes != 0) {
        part.exponent = static_cast<std::uint8_t>(std::bit_width(free_sizes) - 1);
        upload.sizes |= 1U << part.exponent;
    }
    if (free_sizes == 0 || !keep(std::move(upload), bytes_max, now)) {
        Message busy =
            response_to({429, "too many payloads are under way: begin this one again later"});
        busy.add(Option::kMaxAge, static_cast<std::uint32_t>(kNextBlockMs / 1000));
        return busy;
    }
    Message response{.code = kContinue};
    response.add(Option::kBlock1, part.value());
    return response;
}

Message Download::begin(std::string_view path, Message response, Block wanted) {
    if (response.payload.size() <= wanted.size()) {
        return response;
    }
    path_ = path;
    response.add(Option::kEtag, static_cast<std::uint32_t>(hash64(response.payload)) | 1U);
    response.add(Option::kSize2, static_cast<std::uint32_t>(response.payload.size()));
    whole_ = std::move(response);
    is_open_ = true;
    return block({0, false, wanted.exponent});
}

Message Download::block(Block wanted) {
    CW_CHECK(whole_.has_value());
    const Message& whole = *whole_;  // NOLINT(bugprone-unchecked-optional-access): checked above
    if (wanted.offset() >= whole.payload.size()) {
        return response_to({402, "there is no such block"});
    }
    Message response{.code = whole.code,
                     .options = whole.options,
                     .payload = whole.payload.substr(wanted.offset(), wanted.size())};
    wanted.more = wanted.offset() + wanted.size() < whole.payload.size();
    is_open_ = is_open_ && wanted.more;
    response.add(Option::kBlock2, wanted.value());
    return response;
}

}  // namespace causeway::coap
