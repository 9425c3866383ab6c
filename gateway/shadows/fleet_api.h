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

namespace causeway::api {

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
    bool stopping = false;  // nobody waits for an outcome any more
};

void add_fleet_routes(FleetApi& api, Routes& routes);

}  // namespace causeway::api
