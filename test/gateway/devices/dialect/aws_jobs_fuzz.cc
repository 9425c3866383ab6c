// The end of a topic of AWS's jobs, a line feed and a payload: whatever a device asks becomes an
// execution that the core can read, and whose details are within their limit.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/check.h"
#include "core/message/command.h"
#include "core/shadow/model.h"
#include "gateway/devices/dialect/aws_jobs.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer asks for this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    namespace aws_jobs = causeway::dialect::aws_jobs;
    namespace shadow = causeway::shadow;
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    const std::string_view ending = bytes.substr(0, bytes.find('\n'));
    const std::string topic = "p/d/$commands/$jobs/" + std::string(ending);
    const auto address = shadow::address_of(topic);
    if (!address || !aws_jobs::is_request(*address)) {
        return 0;
    }
    const std::string_view payload = bytes.substr(std::min(ending.size() + 1, size));
    const std::string encoded =
        aws_jobs::output_of({.address = *address, .payload = payload, .is_upgraded = true});
    causeway::ByteReader in(encoded);
    causeway::RouteOutput output;
    shadow::Request request;
    CW_CHECK(next_route_output(in, output) && decode(output.body, request));
    const auto* execution = std::get_if<shadow::Execution>(&request.action);
    CW_CHECK(execution != nullptr && execution->details.size() <= shadow::kPayloadBytesMax);
    return 0;
}
