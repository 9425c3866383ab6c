#include "gateway/devices/downloads/http_reply.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/io/http_message.h"

namespace causeway::downloads {
namespace {

constexpr std::string_view kRangeUnit = "bytes=";

struct ByteRange {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
};

// Reads "FIRST-LAST", "FIRST-" or "-COUNT". Returns nullopt unless that names a byte of the file.
std::optional<ByteRange> byte_range_of(std::string_view text, std::uint64_t size) {
    const std::size_t dash = text.find('-');
    if (dash == std::string_view::npos) {
        return std::nullopt;
    }
    const auto last = dash + 1 == text.size() && dash != 0 ? std::optional(size)
                                                           : whole_number(text.substr(dash + 1));
    if (!last) {
        return std::nullopt;
    }
    if (dash == 0) {
        return *last == 0 ? std::nullopt
                          : std::optional(ByteRange{size - std::min(size, *last), size});
    }
    const auto first = whole_number(text.substr(0, dash));
    if (!first || *first >= size || *last < *first) {
        return std::nullopt;
    }
    return ByteRange{*first, std::min(*last, size - 1) + 1};
}

bool asks_for_one_range(const translation::FileRequest& request, std::string_view etag) {
    const std::string_view range = request.range;
    return io::equals_ignoring_case(range.substr(0, kRangeUnit.size()), kRangeUnit) &&
           !range.contains(',') && (request.if_range.empty() || request.if_range == etag);
}

HttpReply error_reply(const translation::FileRequest& request, const io::HttpResponse& response,
                      bool keeps_alive) {
    return {.status = response.status,
            .head = io::http_response_head(response, keeps_alive)
                        .append(request.is_head ? "" : response.body),
            .keeps_alive = keeps_alive};
}

}  // namespace

HttpReply reply_to(const translation::FileRequest& request, const files::File& file) {
    const std::string etag = concat("\"", file.sha256, "\"");
    io::HttpResponse response;
    response.content_type = "application/octet-stream";
    response.headers = {
        {"ETag", etag},
        {"Accept-Ranges", "bytes"},
        {"Cache-Control", "private, no-transform"},
        {"Content-Disposition", concat("attachment; filename=\"", file.name, "\"")}};
    ByteRange range{0, file.size};
    if (request.if_none_match == "*" || request.if_none_match.contains(etag)) {
        response.status = 304;
    } else if (asks_for_one_range(request, etag)) {
        const auto asked =
            byte_range_of(std::string_view(request.range).substr(kRangeUnit.size()), file.size);
        if (!asked) {
            response = io::http_error(
                416, concat("the range is not within the file, which has ", file.size, " bytes"));
            response.headers.emplace_back("Content-Range", concat("bytes */", file.size));
            return error_reply(request, response, request.keeps_alive);
        }
        range = *asked;
        response.status = 206;
        response.headers.emplace_back(
            "Content-Range", concat("bytes ", range.begin, "-", range.end - 1, "/", file.size));
    }
    response.headers.emplace(response.headers.begin(), "Content-Length",
                             concat(range.end - range.begin));
    const bool has_body = !request.is_head && response.status != 304;
    return {response.status, io::http_response_head(response, request.keeps_alive, true),
            range.begin, has_body ? range.end : range.begin, request.keeps_alive};
}

HttpReply reply_to(const translation::FileRequest& request, const Refusal& refusal) {
    io::HttpResponse response = io::http_error(refusal.status, refusal.why);
    if (refusal.is_temporary()) {
        response.headers.emplace_back("Retry-After", "10");
    }
    return error_reply(request, response, false);
}

}  // namespace causeway::downloads
