#include "gateway/clients/coap/blocks.h"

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

std::optional<Message> Upload::take(Request& request, const Block& part, std::size_t bytes_max) {
    std::string whole = std::exchange(payload_, {});
    const std::string& piece = request.message.payload;
    if (part.number == 0) {
        whole.clear();
        topic_ = request.message.topic;
    }
    if (part.offset() != whole.size() || topic_ != request.message.topic) {
        return response_to({408, concat("block ", part.number, " is out of order: begin at 0")});
    }
    if (part.more ? piece.size() != part.size() : piece.size() > part.size()) {
        return response_to({400, "a block has another size than its option says"});
    }
    if (request.announced_bytes > bytes_max || whole.size() + piece.size() > bytes_max) {
        return too_large(bytes_max);
    }
    (part.more ? payload_ : request.message.payload) = std::move(whole.append(piece));
    if (!part.more) {
        return std::nullopt;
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
