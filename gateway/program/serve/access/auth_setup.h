// Of the configuration's "auth": the keys of tokens, read again when their file changes, and what
// gateway loops need to authenticate. Main thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/access/issuer_setup.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

class AuthSetup {
public:
    // Effect: reads the file of keys, or its copy if it is not good; completes `out`. `directory`
    // outlives the gateway, `kept` this; null: there are no copies.
    Result<> open(const AuthConfig& config, registry::Directory& directory, net::AuthOptions& out,
                  KeptFiles* kept = nullptr);
    // Call after open(). Effect: if the keys come from an address, `out` has those that were kept,
    // and `take` gets each later set.
    using Take = std::function<void(std::shared_ptr<const auth::Settings>)>;
    void follow_issuer(io::Loop& loop, const std::string& data_dir, net::AuthOptions& out,
                       Take take);
    // Effect: reads the file again if it is another; one that cannot be read is told once and tried
    // again each time. The keys that were good then stay, except those that a key set leaves out.
    void refresh(net::Gateway& gateway);
    // Effect: the same, but returns what is new; null: nothing.
    std::shared_ptr<const auth::Settings> read_again();
    // Nothing without keys of tokens.
    [[nodiscard]] std::vector<Standing> standings() const;

private:
    // `empty_too`: a set without keys is one.
    [[nodiscard]] Result<std::shared_ptr<const auth::Settings>> read(bool empty_too = false) const;
    [[nodiscard]] Result<std::shared_ptr<const auth::Settings>> read_copy() const;
    // Effect: drops the keys that the refused file no longer lists, also from its copy. Returns
    // whether there were any.
    bool drop_withdrawn();
    void log_refused_file() const;
    // The file with the CA of auth.http_url, or its copy.
    Result<std::string> choose_http_ca();
    void keep(const std::string& file);

    AuthConfig config_;
    KeptFiles* kept_ = nullptr;
    std::shared_ptr<FollowedIssuer> followed_;
    std::shared_ptr<const auth::Settings> settings_;  // in force, unless keys come from a URL
    std::string seen_;   // changes when the file does
    std::string error_;  // the last one
};

// A line for each listener that lets in clients that are no devices and may do nothing there.
[[nodiscard]] std::vector<std::string> without_permissions(
    const std::vector<ListenerConfig>& listeners);

// Effect: TLS goes by the issuers and revocations that the documents have, once its contexts are
// refreshed. Returns whether those are others than before.
bool follow_cluster_trust(const control::Documents& documents, KeptFiles& kept);
// Effect: TLS goes by the issuers that were last followed. Listeners accept before the documents
// are read, and would otherwise tell a device that its CA is unknown.
void recall_cluster_trust(KeptFiles& kept);

}  // namespace causeway::root
