// The routes of shadows, commands and jobs (docs/devices/shadows.md, docs/devices/commands.md). One
// loop.
#pragma once

#include <functional>
#include <memory>

#include "core/keyring/keyring.h"
#include "gateway/access/auth/registry.h"
#include "gateway/calls/notifications.h"
#include "gateway/calls/set_client.h"
#include "gateway/http/authorizer.h"
#include "gateway/http/download_address.h"
#include "gateway/shadows/device_finder.h"

namespace causeway::api {

// From this level on, jobs have searches and placeholders, may stay open, and notify AWS's devices.
inline constexpr std::uint32_t kLevelOfOpenJobs = 22;

// Returns the current catalogue, never null.
using CatalogueNow = std::function<std::shared_ptr<const auth::Catalogue>()>;

// A FleetApi and its parts must live while requests are in progress.
struct FleetApi {
    SetClient& sets;
    partitions::Notifications& news;
    Authorizer& authorizer;
    const keyring::Keyring& keys;
    CatalogueNow catalogue;
    DownloadAddress downloads;
    bool stopping = false;           // nobody waits for an outcome any more
    DeviceFinder* finder = nullptr;  // Only the loop that has one serves the routes of jobs.
};

void add_fleet_routes(FleetApi& api, Routes& routes);
// Sets `api.finder`.
void add_job_routes(FleetApi& api, DeviceFinder& finder, Routes& routes);

}  // namespace causeway::api
