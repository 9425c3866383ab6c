// Lists from which the rows of others are taken out. Inside this module; the request's loop.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "gateway/admin/scopes/request.h"

namespace causeway::scopes {

// A row is the caller's if `own` is set and all of `devices` are in its scope.
struct Claim {
    bool own = false;
    std::vector<std::string> devices{};
};

struct List {
    std::array<const char*, 2> members{};  // of the answer; the first is the one that `limit` cuts
    // It may also take out of the row what the caller must not see.
    Claim (*claim)(const access::Principal& who, Json& row) = nullptr;
    // The `after` for the page behind a row; null: the list has no pages.
    std::string (*cursor)(const Json& row) = nullptr;
};

// The cursor of the lists of clients and of retained messages.
[[nodiscard]] std::string handle_as_cursor(const Json& row);

// Effect: answers with the caller's rows of the route's list. It reads as many of the handler's
// pages as it takes to find one, so that `next` never names somebody else's row.
void sift(const RequestPtr& request, const List& list);

}  // namespace causeway::scopes
