// What the OpenAPI file and the manual say of the routes for a second campus.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::campus {

inline constexpr std::string_view kCampusDescriptions = R"md(
# GET /v1/campus
Shows this campus (site), and the other one that serves for disaster recovery. See
docs/operate/campus.md.

Answer:
- `summary`, `remarks`: Text for people.
- `own`, `other`: Each side's `name`, `role`, `generation`, `level`, `doing` and `trouble`. A role
  is `alone`, `first`, `sealed`, `second` or `promoting`.
- `cut`, `lag_ms`, `lag_bytes`: The instant of the copy (the recovery point), its age, and an
  estimate of the log that follows it.
- `caught_up`: Whether the copy is at most 3 s old.
- `against_promote`, `against_switch`: The reasons for which a promotion or a switch would be
  refused now.

# POST /v1/campus/follow
Makes this campus the second one, which keeps a copy of the other. It answers once that is decided.

Request:
- `discard`: If true, this campus gives up the data that it holds.

Statuses:
- 409: The request is refused. The error says why.
- 503: Nobody could decide, and the request may have taken effect.

# POST /v1/campus/switch
Lets the two campuses swap their roles without losing anything (a switchover). It answers once that
is decided.

Statuses:
- 409: The request is refused. The error says why.
- 503: Nobody could decide, and the request may have taken effect.

# POST /v1/campus/promote
Makes the second campus serve without the first (a failover). It goes back to the last cut that it
holds.

Request:
- `other_is_down`: It must be true, to confirm that the other campus serves nobody.

Statuses:
- 409: The request is refused. The error says why.
- 503: Nobody could decide, and the request may have taken effect.

# POST /v1/campus/leave
Stops keeping log for a second campus that is gone. It answers once that is decided.

Statuses:
- 409: The request is refused. The error says why.
- 503: Nobody could decide, and the request may have taken effect.

# POST /v1/campus/export
After a promotion by force, returns one page of what this campus had accepted and the other one
lacks.

Request:
- `after`: The `next` of the previous page.

Answer:
- `lines`: The requests that repeat what was accepted, and notes on changes that you must repeat
  yourself.
- `gaps`: What could not be exported.
- `next`: It is `null` at the end.

Statuses:
- 409: The request is refused. The error says why.
)md";

}  // namespace causeway::campus
