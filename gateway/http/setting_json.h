// A table of settings as JSON, from JSON, and as a shape of the OpenAPI file. Pure; any thread.
#pragma once

#include <span>
#include <string>

#include "core/base/setting.h"
#include "gateway/http/fast_json.h"
#include "gateway/http/json_body.h"
#include "gateway/json/json_fields.h"

namespace causeway::api {

// The JSON has all settings but the Custom ones.
[[nodiscard]] Json json_of_table(std::span<const Setting> table);
// Effect: the setting gets the value that `body` has under its key. Null stands for the value of
// `usual`, which is the same row of the defaults. A Custom setting stays as it is.
void read_setting(JsonFields& body, const Setting& setting, const Setting& usual);
// Precondition: the setting has its default.
[[nodiscard]] std::string shape_of(const Setting& setting);

}  // namespace causeway::api
