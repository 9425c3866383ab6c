// Devices by HTTP: records of the sets (docs/reference/device-api.md). Inside this module; the
// API's loop.
//
// devices_api.cc single devices · devices_import.cc many at once · devices_replace.cc one
// over the one that is there · devices_bulk.cc those that a search finds.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/any_invocable.h>

#include "gateway/access/auth/device.h"
#include "gateway/admin/api/documents/changes.h"
#include "gateway/admin/api/devices/device_passwords.h"
#include "gateway/admin/api/devices/devices_filter.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/routes.h"

namespace causeway::api {

inline constexpr std::size_t kImportLinesMax = 2'000;  // of a request
inline constexpr std::size_t kImportsMax = 32;         // at once

class Questions;

class DevicesApi {
public:
    DevicesApi(const registry::Directory& directory, RecordClient& records, Offload offload,
               Routes& routes, Questions* questions = nullptr, Authorizer* authorizer = nullptr);

    // Effect: goes on with imports that waited for room. When the core has some.
    void on_room();

private:
    struct Import;
    // Changes a device that has this revision. The answer to give when that is stored; with another
    // status than 200: at once, and nothing is.
    using Change = std::function<io::HttpResponse(auth::Device& device, std::uint64_t revision)>;
    struct Edit;
    // What is generated for a device that has none.
    enum class Generate : std::uint8_t { kNothing, kSecret, kPassword };
    // A device that is to stand where one may be.
    struct Replacement {
        auth::Device device;  // as it was said
        Json body;            // which tells what was named; null: all of it
        std::uint64_t expected = kAnyRevision;
        Generate generate = Generate::kNothing;
        ClearPassword password;
        std::string hash;  // of that password; empty: not made yet
        // Called once, with the answer to a PUT.
        absl::AnyInvocable<void(Replacement& self, io::HttpResponse answer)> done;
        std::string secret;   // or password that was generated, and may be the device's
        bool kept = false;    // none was generated: it had one
        std::string changes;  // for the audit log
        int tries = 0;
        enum class Effect : std::uint8_t { kCreated, kChanged, kUnchanged };
        Effect effect = Effect::kCreated;  // if the answer is 200
        bool client_id_refused = false;
        std::string former_gateway;
    };

    // What ?cost= says; else the answer to give.
    [[nodiscard]] tl::expected<auth::PasswordCost, io::HttpResponse> cost_of(
        const io::HttpRequest& request) const;
    // Why the device cannot be stored here; empty: it can.
    [[nodiscard]] std::string fault_of(const auth::Device& device) const;
    // What the query selects; nullopt: the call is answered.
    std::optional<DeviceFilter> filter_of(Call& call) const;
    void kick(const std::string& key, const io::HttpRequest& request, io::HttpResponder responder);
    void show(const std::string& key, const io::HttpRequest& request, io::HttpResponder responder);
    void put(const std::string& key, const io::HttpRequest& request, io::HttpResponder responder);
    void erase(const std::string& key, const io::HttpRequest& request, io::HttpResponder responder);
    void erase_as_read(const std::string& key, std::uint64_t expected, io::HttpResponder responder,
                       int attempt);
    void act(const std::string& key, const io::HttpRequest& request, io::HttpResponder responder);
    void bind(const std::string& key, const io::HttpRequest& request, io::HttpResponder responder);
    void rotate_password(const std::shared_ptr<Edit>& changing, const Rotation& how, bool useful);
    void edit(const std::shared_ptr<Edit>& edit);
    void replace(const std::shared_ptr<Replacement>& replacement);
    // Effect: `device` gets what is generated for it, and the hash of its password. False: that
    // hash is not there yet, and the replacement goes on or ends by itself.
    bool complete(const std::shared_ptr<Replacement>& replacement, auth::Device& device,
                  const std::optional<auth::Device>& before);
    // Effect: reserves the client id of `device`, and stores that over the revision `replaces`.
    void reserve_and_store(const std::shared_ptr<Replacement>& replacement, auth::Device device,
                           const std::string& former_client_id, std::uint64_t replaces);
    void store(const std::shared_ptr<Replacement>& replacement, const auth::Device& device,
               const std::string& former_client_id, std::uint64_t replaces);
    // devices_bulk.cc
    void add_bulk_routes(Routes& routes);
    // devices_import.cc
    void import(const io::HttpRequest& request, io::HttpResponder responder);
    void go_on(const std::shared_ptr<Import>& import);
    void read_lines(const std::shared_ptr<Import>& import);
    void submit(const std::shared_ptr<Import>& import, std::string_view line, std::size_t number);
    void submit_over(const std::shared_ptr<Import>& import, std::string_view line,
                     std::size_t number);
    void submit_replacement(const std::shared_ptr<Import>& import,
                            const std::shared_ptr<Replacement>& replacement, std::size_t number);
    void settle(const std::shared_ptr<Import>& import);

    const registry::Directory& directory_;
    RecordClient& records_;
    Questions* questions_;  // null: nobody is online
    Authorizer* authorizer_;
    Offload offload_;
    std::list<std::shared_ptr<Import>> imports_;
};

// 503, to be tried again.
io::HttpResponse unavailable();
// 503 with Retry-After.
io::HttpResponse retry_in_a_second(std::string_view why);
// 503: too many passwords wait to be hashed.
io::HttpResponse hashing_is_busy();
// The status and text for what became of a change.
io::HttpResponse refusal_of(const RecordClient::Outcome& outcome);

}  // namespace causeway::api
