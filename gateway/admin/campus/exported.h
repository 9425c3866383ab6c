// A page of a campus's tail as requests of the HTTP API that would do the same again
// (docs/operate/campus.md, "The export"). Pure.
#pragma once

#include "cluster/campus/messages.h"
#include "gateway/http/json_body.h"

namespace causeway::campus {

[[nodiscard]] api::Json exported(const TailPage& page);

}  // namespace causeway::campus
