#include "gateway/clients/coap/blocks.h"

#include <algorithm>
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

std::optional<Message> Uploads::take(Request& request, const Block& part, std::size_t bytes_max,
                                     MonoMs now) {
    Upload upload{request.message.topic, request.tags, request.token};
    const auto open = std::ranges::find_if(all_, [&](const Upload& one) {
        return one.topic == upload.topic && one.tags == upload.tags;
    });
    if (open != all_.end() && (part.more || part.number != 0)) {
        const MonoMs until = open->at + kNextBlockMs;
        if (upload.tags.empty() && now < until &&
            (part.number == 0 || (open->rival == upload.token && open->token != upload.token))) {
            open->rival = upload.token;
            Message busy = response_to(
                {503,
                 "another payload is under way to this topic: wait for it, or send Request-Tag"});
            busy.add(Option::kMaxAge, static_cast<std::uint32_t>((until - now + 999) / 1000));
            return busy;
        }
        if (part.number != 0) {
            upload.payload = std::move(open->payload);
            upload.rival = std::move(open->rival);
        }
        all_.erase(open);
    }
    const std::string& piece = request.message.payload;
    if (part.offset() != upload.payload.size()) {
        return response_to({408, concat("block ", part.number, " is out of order: begin at 0")});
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
    // One that is still under way must stay, or its blocks could join a later payload.
    while (all_.size() == kMax || bytes() + upload.payload.size() > 2 * bytes_max) {
        if (now < all_.front().at + kNextBlockMs) {
            return response_to(
                {429, "too many payloads are under way: begin this one again later"});
        }
        all_.erase(all_.begin());
    }
    upload.at = now;
    all_.push_back(std::move(upload));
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
