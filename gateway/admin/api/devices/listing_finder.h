// Finds the devices of jobs by the listing of GET /v1/devices. The admin loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/admin/api/devices/devices_list.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/shadows/device_finder.h"

namespace causeway::api {

class ListingFinder final : public DeviceFinder {
public:
    // All arguments must outlive it. With null `questions` no device is online.
    ListingFinder(io::Loop& loop, const registry::Directory& directory, SetClient& sets,
                  const keyring::Keyring& keys, Questions* questions)
        : loop_(loop), directory_(directory), questions_(questions) {
        records_.attach(&sets, &keys);
    }

    [[nodiscard]] std::optional<Error> check(const std::string& query,
                                             const access::Principal& who) const override;
    void find(const std::string& query, const access::Principal& who, Take<Record> take) override;
    void ask_presence(const std::vector<std::string>& devices,
                      absl::AnyInvocable<void(Presence)> take) override;

private:
    [[nodiscard]] tl::expected<DeviceFilter, Error> filter_of(const io::HttpRequest& request,
                                                              const access::Principal& who) const;

    io::Loop& loop_;
    const registry::Directory& directory_;
    Questions* questions_;
    RecordClient records_;
};

}  // namespace causeway::api
