// The bytes are a Range header, and the payload of a request for blocks in each format. Whatever is
// served lies within the file and within the limits of an answer.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "gateway/devices/downloads/block_request.h"
#include "gateway/devices/downloads/http_reply.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer asks for this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    namespace downloads = causeway::downloads;
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    causeway::files::File file;
    file.size = 3'000'001;
    const auto reply = downloads::reply_to({.range = "bytes=" + std::string(bytes)}, file);
    CW_CHECK(reply.begin <= reply.end && reply.end <= file.size);
    for (const std::string_view topic : {"p/d/$files/job/get", "$aws/things/d/streams/job/get/json",
                                         "$aws/things/d/streams/job/get/cbor"}) {
        const auto request = downloads::read_block_request("p", topic, bytes);
        const auto offsets = request.refusal ? tl::unexpected(*request.refusal)
                                             : downloads::offsets_of(request, file.size);
        if (offsets) {
            CW_CHECK(offsets->front() < file.size &&
                     offsets->size() * request.block_bytes <= 1U << 20U);
            CW_CHECK(!downloads::block_answer(request, offsets->back(), "x").payload.empty());
        } else {
            CW_CHECK(downloads::refusal_answer(request, offsets.error()).payload.size() < 1'024);
        }
    }
    return 0;
}
