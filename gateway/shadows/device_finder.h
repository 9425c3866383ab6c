// The port by which jobs search for devices as GET /v1/devices does, and the choice of a job's
// devices through it. The admin loop.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <tl/expected.hpp>

#include "core/message/records.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"

namespace causeway::api {

// A `query` is that of a request to GET /v1/devices by `who`. Each callback is called once.
class DeviceFinder {
public:
    template <typename Item>
    struct Page {
        std::vector<Item> items;
        std::string next;  // the key after which the search goes on; empty: it has ended
    };
    template <typename Item>
    using Take = absl::AnyInvocable<void(tl::expected<Page<Item>, io::HttpResponse> page)>;
    struct Presence {
        std::set<std::string> online;
        std::set<std::string> missing_nodes;
    };

    DeviceFinder() = default;
    DeviceFinder(const DeviceFinder&) = delete;
    DeviceFinder& operator=(const DeviceFinder&) = delete;
    DeviceFinder(DeviceFinder&&) = delete;
    DeviceFinder& operator=(DeviceFinder&&) = delete;
    virtual ~DeviceFinder() = default;

    // Returns why find() would refuse the query, if it would.
    [[nodiscard]] virtual std::optional<Error> check(const std::string& query,
                                                     const access::Principal& who) const = 0;
    // The records are unsealed.
    virtual void find(const std::string& query, const access::Principal& who,
                      Take<Record> take) = 0;
    // Takes up to 1,000 keys.
    virtual void ask_presence(const std::vector<std::string>& devices,
                              absl::AnyInvocable<void(Presence)> take) = 0;
};

// In both functions `job` has "product", and may have "tags" and "search", as the API shows them.
// Returns the query for the job's enabled devices. It leaves out the job's tags.
[[nodiscard]] std::string device_query_of(const Json& job);
// Effect: `take` gets the keys of the next devices that the job chooses, after the key `after`.
void choose_devices(DeviceFinder& finder, const Json& job, const access::Principal& who,
                    const std::string& after, DeviceFinder::Take<std::string> take);

}  // namespace causeway::api
