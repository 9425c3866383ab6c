#include "gateway/program/cli/devices/product_enrolment.h"

#include <algorithm>
#include <ctime>
#include <iostream>
#include <tuple>
#include <utility>

#include "certs/cluster_trust.h"
#include "core/base/concat.h"
#include "gateway/access/auth/enrolled.h"
#include "gateway/program/cli/devices/certificate_arguments.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/issuer_warning.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

// The `until` of a withdrawn claim. It has passed on every node, whatever this machine's clock
// says.
constexpr std::uint64_t kWithdrawnUntilS = 1;

// An item of either list is a fingerprint, or an object that has it as `value`.
std::string listed_fingerprint(const Json& item) {
    return item.is_object() ? item.value("value", "") : item.get<std::string>();
}

bool is_withdrawn_claim(const Json& claim) {
    return claim.contains("until") && claim["until"] <= ::time(nullptr);
}

Json::iterator find_listed(Json& list, const certs::CertificateFacts& certificate) {
    return std::find_if(list.begin(), list.end(), [&certificate](const Json& item) {
        return listed_fingerprint(item) == certificate.fingerprint;
    });
}

// Each of these four changes one list of the product, or says why not.
Result<> add_factory_ca(const certs::CertificateFacts& ca, Json& product) {
    if (!ca.is_authority) {
        return fail("is no CA's certificate; name the CA that signs the factory's certificates");
    }
    Json& list = product["enrolment"]["factory_cas"];
    if (find_listed(list, ca) == list.end()) {
        list.push_back(ca.fingerprint);
    }
    return {};
}

Result<> remove_factory_ca(const certs::CertificateFacts& ca, Json& product) {
    Json& list = product["enrolment"]["factory_cas"];
    const auto listed = find_listed(list, ca);
    if (listed == list.end()) {
        return fail("is no factory CA of this product");
    }
    list.erase(listed);
    return {};
}

Result<> add_claim(const certs::CertificateFacts& claim, Json& product) {
    if (claim.is_authority) {
        return fail("is a CA's certificate; name the claim itself, or use --add-factory-ca");
    }
    for (const std::string& uri : claim.uris) {
        if (uri.starts_with(certs::kClaimUri) &&
            uri.substr(certs::kClaimUri.size()) != product.value("name", "")) {
            return fail("is a claim of the product " + uri.substr(certs::kClaimUri.size()));
        }
    }
    Json& list = product["enrolment"]["claims"];
    const auto listed = find_listed(list, claim);
    if (listed == list.end()) {
        list.push_back(claim.fingerprint);
    } else if (is_withdrawn_claim(*listed)) {
        return fail("was withdrawn; make another with `causeway cert issue-claim`");
    }
    return {};
}

Result<> withdraw_claim(const certs::CertificateFacts& claim, Json& product) {
    Json& list = product["enrolment"]["claims"];
    const auto listed = find_listed(list, claim);
    if (listed == list.end()) {
        return fail("is no claim of this product");
    }
    *listed = {{"value", claim.fingerprint}, {"until", kWithdrawnUntilS}};
    return {};
}

bool takes_x509(const Json& product) {
    const Json& schemes = product.at("auth");
    return std::find(schemes.begin(), schemes.end(), "x509") != schemes.end();
}

// The product with the defaults that the hub leaves out.
Json with_enrolment(Json product) {
    const auth::EnrolmentRules defaults;
    product.emplace("enrolment", Json{{"enabled", defaults.enabled},
                                      {"create", defaults.create},
                                      {"days", defaults.days},
                                      {"renew_after_end_days", defaults.renew_after_end_days},
                                      {"factory_cas", Json::array()},
                                      {"claims", Json::array()},
                                      {"claim_rate_max", defaults.claim_rate_max}});
    return product;
}

Result<Json> changed_enrolment(const ProductEnrolmentArguments& arguments, Json product) {
    const auto set = [&product](const char* key, const auto& value) {
        if (value) {
            product["enrolment"][key] = *value;
        }
    };
    set("enabled", arguments.enabled);
    set("create", arguments.create);
    set("days", arguments.days);
    set("renew_after_end_days", arguments.renew_after_end_days);
    if (arguments.enabled.value_or(false) && !takes_x509(product)) {
        product["auth"].push_back("x509");
    }
    for (const auto& [names, read, change] :
         {std::tuple(&arguments.removed_factory_cas, &read_file_or_fingerprint, &remove_factory_ca),
          std::tuple(&arguments.added_factory_cas, &read_certificate_file, &add_factory_ca),
          std::tuple(&arguments.added_claims, &read_certificate_file, &add_claim),
          std::tuple(&arguments.withdrawn_claims, &read_file_or_fingerprint, &withdraw_claim)}) {
        for (const std::string& name : *names) {
            const auto certificate = read(name);
            if (!certificate) {
                return tl::unexpected(certificate.error());
            }
            if (const Result<> changed = change(*certificate, product); !changed) {
                return fail(concat(name, " ", changed.error().message));
            }
        }
    }
    return product;
}

void print_enrolment(const Json& rules) {
    const auto days = [&rules](const char* key) {
        return display::counted(rules.value(key, std::uint64_t{0}), "day");
    };
    display::Rows rows{{"enrolment", rules.value("enabled", false) ? "enabled" : "disabled"},
                       {"devices", rules.value("create", false)
                                       ? "also new ones, by a factory or claim certificate"
                                       : "only those that were added or imported"},
                       {"certificates last", days("days")},
                       {"renewal after the end", days("renew_after_end_days")}};
    for (const Json& ca : rules.at("factory_cas")) {
        rows.push_back({"factory CA", listed_fingerprint(ca)});
    }
    for (const Json& claim : rules.at("claims")) {
        std::string text = listed_fingerprint(claim);
        if (claim.contains("until")) {
            text += is_withdrawn_claim(claim) ? " withdrawn"
                                              : " until " + display::date_cell(claim, "until");
        }
        rows.push_back({"claim", std::move(text)});
    }
    display::print_rows(rows);
}

void note_enrolment_change(const ProductEnrolmentArguments& arguments, const Json& before,
                           const Json& stored) {
    if (takes_x509(stored) && !takes_x509(before)) {
        std::cerr << "The product's auth has x509 now, so that its devices can log in with "
                     "certificates. Their listener needs x509 and client_ca, too.\n";
    }
    if (!arguments.added_factory_cas.empty() || !arguments.added_claims.empty()) {
        std::cerr << "The CA of a factory or claim certificate must be in registration.client_ca "
                     "for EST, and in a listener's client_ca to enrol over MQTT. There, a factory "
                     "certificate is a full login until its device has enrolled.\n";
    }
    if (!arguments.removed_factory_cas.empty()) {
        std::cerr << "While that CA is in a listener's client_ca, its certificates still log in "
                     "devices that have not enrolled.\n";
    }
    if (stored.contains("warning")) {
        std::cerr << "But " << stored.value("warning", "") << ".\n";
    }
}

}  // namespace

int run_product_enrolment(const ProductEnrolmentArguments& arguments) {
    const std::string url = arguments.api + "/v1/products/" + escape_url(arguments.product);
    const Json read = ask_api("GET", url);
    if (read.is_null()) {
        return 2;
    }
    const Json before = with_enrolment(read);
    const auto wanted = changed_enrolment(arguments, before);
    if (!wanted) {
        return print_error(wanted.error());
    }
    // The body has the revision that was read, so the hub refuses it after another's change.
    const Json stored = *wanted == before ? before : ask_api("PUT", url, wanted->dump());
    if (stored.is_null()) {
        return 2;
    }
    const Json rules = with_enrolment(stored).at("enrolment");
    if (arguments.json) {
        return print_answer(rules);
    }
    print_enrolment(rules);
    note_enrolment_change(arguments, before, stored);
    if (rules.value("enabled", false)) {
        warn_without_issuer(arguments.api);
    }
    return 0;
}

}  // namespace causeway::root
