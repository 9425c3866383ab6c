// The issuers whose keys this node has, and the cluster's book of all issuers: announcing them,
// choosing the current one, retiring one, and their revocation lists. The API's loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "certs/issuer.h"
#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/admin/api/devices/device_passwords.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/registry/certificate_documents.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::api {

class Questions;

// What the parts of this module work on. All must outlive them.
struct CertificateParts {
    io::Loop& loop;
    node::Node& node;
    const registry::Directory& directory;
    RecordClient& records;
    Offload offload;       // for signing
    Questions* questions;  // null: there is no gateway to ask
};

class Issuers {
public:
    Issuers(CertificateParts parts, Routes& routes);

    // Effect: this node signs with these from now on, and soon announces those that the book lacks.
    void set_own(std::vector<certs::Issuer> issuers);
    // Null: this node lacks its key.
    [[nodiscard]] const certs::Issuer* own(std::string_view id) const;
    // As this node has last heard of it.
    [[nodiscard]] registry::IssuerBook& book();
    // Why a node that has issuers cannot sign; empty: it can, or is about to.
    [[nodiscard]] std::string fault();

    // Effect: answers with the issuer's revocation list. `age_max_ms`: one that was made so long
    // ago will do.
    void answer_list(const std::string& id, MonoMs age_max_ms, io::HttpResponder responder);

private:
    struct MadeList {
        io::HttpResponse answer;
        MonoMs made_at = 0;                      // 0: there is none
        std::vector<io::HttpResponder> waiting;  // for the one that is being made
    };
    using DeviceCounts = std::map<std::string, std::uint64_t, std::less<>>;  // by issuer

    void announce();
    void list(Call& call);
    void use(Call& call, JsonFields& body);
    void retire(Call& call, JsonFields& body);
    void store(const registry::IssuerBook& changed, io::HttpResponder responder,
               const Json& answer);
    // `take` gets nullopt if a set does not answer.
    void count_devices(bool with_pending,
                       absl::AnyInvocable<void(std::optional<DeviceCounts>)> take);
    void make_list(const certs::Issuer& issuer, absl::AnyInvocable<void(io::HttpResponse)> take);

    CertificateParts parts_;
    std::vector<certs::Issuer> own_;
    std::shared_ptr<const control::Documents> documents_;  // that book_ was read from
    registry::IssuerBook book_;
    std::map<std::string, MadeList> lists_;  // by issuer
    bool is_announcing_ = false;
    io::Timer announce_timer_;
};

}  // namespace causeway::api
