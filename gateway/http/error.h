// An error as the API answers it (docs/reference/api.md). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/io/http_message.h"
#include "gateway/calls/set_client.h"

namespace causeway::api {

struct Error {
    int status = 0;
    std::string_view code;  // a literal
    std::string text;

    [[nodiscard]] static Error invalid(std::string why);
    [[nodiscard]] static Error of(CallError error);
    // `name` has another revision than the request expects.
    [[nodiscard]] static Error conflict(std::string_view name);
    // The request expects revision 0, which asks for something new, and `name` is taken.
    [[nodiscard]] static Error exists(std::string_view name);
    // The request would delete `what` at once, and lacks ?confirm=true.
    [[nodiscard]] static Error would_delete(std::string_view what);
    // The caller is above a rate of its quota.
    [[nodiscard]] static Error too_fast();

    [[nodiscard]] io::HttpResponse response() const;
    // The same with a Retry-After.
    [[nodiscard]] io::HttpResponse response(std::uint64_t retry_after_s) const;
    // Appends `before`, the members "error" and "code", and the brace that ends their object.
    void put(std::string_view before, std::string& out) const;
};

// The end of the text of an error that either a limit or an owner's share or quota has caused.
inline constexpr std::string_view kSeeUsage = "; `causeway usage` shows which it is";

// Returns the end of an error for a topic, filter or tag that begins or ends with a blank, or else
// nothing. Such a blank is legal, but it comes from pasting, and the text then matches nothing.
[[nodiscard]] std::string outer_blank_problem(std::string_view text);

// A response for a body that is JSON already.
[[nodiscard]] io::HttpResponse json_answer(std::string body, int status = 200);

}  // namespace causeway::api
