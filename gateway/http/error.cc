#include "gateway/http/error.h"

#include <utility>

#include "gateway/access/auth/device.h"
#include "gateway/http/fast_json.h"

namespace causeway::api {

Error Error::of(CallError error) {
    switch (error) {
        case CallError::kDiskFull:
            return {507, "disk_full", "quota exceeded: the hub's disk is full; make room there"};
        case CallError::kUpgrading:
            return {503, "upgrading", "nothing was done: try again when the upgrade is finished"};
        case CallError::kUnavailable:
        case CallError::kMoved:
            return {503, "unavailable", "nothing was done: the set has no leader; try again"};
        case CallError::kUnknown:
            break;
    }
    return {503, "unknown", "the outcome is not known: the core was lost; try again"};
}

Error Error::conflict(std::string_view name) {
    return {409, "conflict", sentence({name, " has another revision by now: read it again"})};
}

Error Error::exists(std::string_view name) {
    return {409, "conflict",
            sentence({name, " exists already: choose another name, or send its revision"})};
}

// The command line and the console show the text before the last semicolon.
Error Error::would_delete(std::string_view what) {
    return {409, "would_delete",
            sentence({"this would delete ", what, " at once; add ?confirm=true to do it"})};
}

Error Error::invalid(std::string why) { return {400, "invalid", std::move(why)}; }

void Error::put(std::string_view before, std::string& out) const {
    put_text(R"("error":)", text, out.append(before));
    put_utf8(R"(,"code":)", code, out);
    out.push_back('}');
}

Error Error::too_fast() {
    return {429, "too_many",
            "nothing was done: the caller is above publish_rate or publish_bytes_rate of "
            "its quota; try again later"};
}

io::HttpResponse Error::response(std::uint64_t retry_after_s) const {
    io::HttpResponse answer = response();
    std::erase_if(answer.headers, [](const auto& one) { return one.first == "Retry-After"; });
    answer.headers.emplace_back("Retry-After", std::to_string(retry_after_s));
    return answer;
}

io::HttpResponse Error::response() const {
    std::string body;
    put("{", body);
    io::HttpResponse answer = json_answer(std::move(body), status);
    if (status == 503) {
        answer.headers.emplace_back("Retry-After", "1");
    }
    return answer;
}

std::string outer_blank_problem(std::string_view text) {
    const std::string blank = auth::outer_blank(text);
    return blank.empty() ? "" : sentence({"has \"", text, "\", which ", blank, ": remove that"});
}

io::HttpResponse json_answer(std::string body, int status) {
    io::HttpResponse response;
    response.status = status;
    response.body = std::move(body);
    response.body.push_back('\n');
    return response;
}

}  // namespace causeway::api
