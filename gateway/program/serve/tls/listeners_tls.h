// The TLS of the configured listeners: read at the start, and again when their files change, on
// SIGHUP or when asked, without closing what is open. A start with files that are not good takes
// copies of those before, if there are any. Main thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "certs/psk_file.h"
#include "core/base/result.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/tls/list_fetcher.h"
#include "gateway/program/serve/tls/served_tls.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

class ListenersTls {
public:
    // `now_s`: seconds since 1970. `kept` outlives this.
    Result<> open(const std::vector<ListenerConfig>& listeners, std::int64_t now_s,
                  KeptFiles& kept);

    // Of the listener at this place of the configuration; nothing for one in the clear.
    [[nodiscard]] net::ListenerTls of(std::size_t listener) const;

    // Effect: hands what has changed to `gateway`; `always` reads the files whatever their dates
    // say. What cannot be read stays as it was, is told in the log once, and is tried again the
    // next time.
    void refresh(net::Gateway& gateway, std::int64_t now_s, bool always);
    // Of each listener with TLS, and of the revocation lists if they cannot be stored.
    [[nodiscard]] std::vector<Standing> standings() const;

    // What an operator should see to, of the listener at this place.
    [[nodiscard]] std::vector<std::string> warnings(std::size_t listener, std::int64_t now_s) const;
    // Effect: that of all goes to the log.
    void warn(std::int64_t now_s) const;

private:
    struct Listener {
        std::optional<ServedTls> tls;  // none: in the clear
        std::string psk_file;
        std::string psk_stamp;
        std::string psk_fault;
        std::shared_ptr<const certs::PskTable> psks;
        std::string told;  // the fault that the log has

        [[nodiscard]] const std::string& fault() const {
            return psk_fault.empty() ? tls->fault() : psk_fault;
        }
    };
    Result<> open_psks(Listener& listener);
    // True: there are others now.
    bool refresh_psks(Listener& listener, bool always);
    void refresh_one(net::Gateway& gateway, std::size_t at, std::int64_t now_s, bool always);
    static void tell(Listener& listener, std::size_t at);

    KeptFiles* kept_ = nullptr;
    std::vector<Listener> listeners_;
    ListFetcher fetcher_;
};

// The configuration's listeners as the gateway takes them.
[[nodiscard]] std::vector<net::ListenerOptions> listener_options(const Config& config,
                                                                 const ListenersTls& contexts);

}  // namespace causeway::root
