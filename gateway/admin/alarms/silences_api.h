// The routes that silence an alarm and end a silence. The admin loop.
#pragma once

#include "gateway/admin/alarms/alarm.h"
#include "gateway/admin/alarms/alarms.h"

namespace causeway::alarms {

// `shown` is the book as the API lists it, and must outlive the routes.
void add_silence_routes(const Parts& parts, const Book& shown);

}  // namespace causeway::alarms
