// Connects the alarms to the parts that only the root knows, and to the log. Admin loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "gateway/admin/alarms/alarms.h"
#include "gateway/admin/campus/campus_api.h"
#include "gateway/program/serve/api/api_server.h"
#include "gateway/program/serve/files/standing.h"
#include "gateway/program/serve/rules/sinks.h"
#include "gateway/program/serve/upkeep.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::root {

struct AlarmSources {
    const router::RulesRouter& router;
    Sinks& sinks;
    std::function<std::vector<Standing>()> standings;
    const std::unique_ptr<ApiServer>& server;  // Opened later, if the node has an API.
    const campus::CampusApi& campus;
    Upkeep& upkeep;
};

std::unique_ptr<alarms::Alarms> open_alarms(const alarms::Parts& parts,
                                            const alarms::Options& options, AlarmSources of);

}  // namespace causeway::root
