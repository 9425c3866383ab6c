// What an event stream asks for, whether it may, and the text of its events (docs/operate/live.md).
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/admin/live/answers.h"

namespace causeway::live {

struct Selection {
    std::vector<std::string> watches;  // targets of GET
    std::vector<std::string> filters;
    bool retained = false;
    std::uint64_t messages_per_s_max = 0;
    std::string log;        // the target for the log, without limit and cursor; empty: none
    std::string first_log;  // the target for the log, with limit and cursor
};

// The error says which parameter is wrong.
[[nodiscard]] Result<Selection> wishes_of(const io::HttpRequest& request);
// Why `who` may not read the messages or the log; empty: it may. The guard checks the watches.
[[nodiscard]] std::string forbidden(const Selection& wishes, const access::Principal& who);
// A key that is equal only for readers who would get the same answer for `target`.
[[nodiscard]] std::string sharing_key(const std::string& target, const access::Principal& who);
// A GET with the credentials of `from`.
[[nodiscard]] io::HttpRequest get_of(const std::string& target, io::HttpRequest from = {});

[[nodiscard]] std::string event_text(std::string_view name, const Json& data);
[[nodiscard]] std::string watch_event(const std::string& target, io::HttpResponse response);
[[nodiscard]] std::string message_event(const Message& message, bool retain, std::uint64_t time_ms);

}  // namespace causeway::live
