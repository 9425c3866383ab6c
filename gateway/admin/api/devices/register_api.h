// Dynamic registration, in the hub's form and in Tencent's, on a listener of its own that devices
// reach. EST is there too, and nothing else of the API. Inside this module; the API's loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "core/io/http_server.h"
#include "gateway/access/tokens/registration.h"
#include "gateway/access/tokens/tencent_registration.h"
#include "gateway/access/transport/rate_table.h"
#include "gateway/admin/api/guard/guard.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/registry/directory.h"

namespace causeway::api {

// Whose rate a request from `peer` ("HOST:PORT") counts for: its address, or for IPv6 its /64.
[[nodiscard]] std::string counted_for(std::string_view peer);

struct RegisterOptions {
    std::string host;
    std::uint16_t port = 0;
    std::shared_ptr<ssl_ctx_st> tls;      // null: only on loopback, or with `plaintext`
    bool plaintext = false;               // Only Tencent's forms are served.
    std::uint32_t address_rate_max = 10;  // requests a second of one address; 0: any
};

struct RegisterCounters {
    std::uint64_t registered = 0;
    std::uint64_t refused = 0;  // signature, time, replayed
    std::uint64_t limited = 0;  // too many of one address
};

class RegisterApi {
public:
    // Errors: the address cannot be bound. All must outlive it.
    static Result<std::unique_ptr<RegisterApi>> open(io::Loop& loop, const RegisterOptions& options,
                                                     const registry::Directory& directory,
                                                     RecordClient& records, Guard& guard);

    [[nodiscard]] std::uint16_t port() const { return server_->port(); }
    void set_tls(std::shared_ptr<ssl_ctx_st> tls) { server_->set_tls(std::move(tls)); }
    [[nodiscard]] const RegisterCounters& counters() const { return counters_; }
    // Others may add routes before the loop runs.
    [[nodiscard]] Routes& routes() { return routes_; }
    // Effect: counts a request. False: its address is above its rate.
    [[nodiscard]] bool admit(std::string_view peer);

private:
    RegisterApi(io::Loop& loop, const RegisterOptions& options,
                const registry::Directory& directory, RecordClient& records, Guard& guard);
    // Null: the request is in the hub's own form.
    using Tencent = std::shared_ptr<const access::TencentRegistration>;

    // Returns false, and has answered, if the request is beyond a limit or the node is starting.
    [[nodiscard]] bool take_up(Call& call);
    void handle(Call& call);
    void handle_tencent(Call& call);
    // Goes on with a request whose signature is good.
    void record_and_enrol(Call& call, std::shared_ptr<const auth::Product> product,
                          const std::string& name, Tencent tencent);
    void enrol(const auth::Product& product, const std::string& name, const Tencent& tencent,
               io::HttpResponder responder);
    void store_unless_barred(auth::Device device, std::uint64_t expected, std::string secret,
                             io::HttpResponder responder);
    void store(const auth::Device& device, std::uint64_t expected, const std::string& secret,
               io::HttpResponder responder);

    io::Loop& loop_;
    const registry::Directory& directory_;
    RecordClient& records_;
    Guard& guard_;
    transport::RateTable rates_;
    access::Nonces nonces_;
    RegisterCounters counters_;
    Routes routes_;
    std::unique_ptr<io::HttpServer> server_;
};

}  // namespace causeway::api
