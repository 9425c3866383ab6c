// `causeway product enrolment`, and the subcommands of `causeway device` for the certificates that
// the hub issues: clients of the HTTP API (docs/devices/certificates.md).
#include <iostream>
#include <memory>

#include <CLI/CLI.hpp>

#include "gateway/access/auth/device.h"
#include "gateway/program/cli/devices/certificate_arguments.h"
#include "gateway/program/cli/devices/product_enrolment.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/issuer_warning.h"
#include "gateway/program/cli/shared/standard_output.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/cli/shared/verb.h"

namespace causeway::root::enrolment_cli {
namespace {

using display::cell;
using display::date_cell;
using display::Json;
using queue_cli::Call;
using queue_cli::Verb;

constexpr int kDaysMax = 36'500;

Json post_for_device(const Call& call) {
    return ask_api("POST", device_url(call.api, call.name) + "/" + call.verb, call.body.dump());
}

int list_certificates(const Call& call) {
    const Json answer = ask_api("GET", device_url(call.api, call.name) + "/certificates");
    if (answer.is_null() || call.json) {
        return print_answer(answer);
    }
    display::Rows rows{{"SERIAL", "STATE", "BEGINS", "ENDS", "RENEWAL DUE", "ISSUER"}};
    for (const Json& one : answer.at("certificates")) {
        rows.push_back({cell(one, "serial"), cell(one, "state"), date_cell(one, "begins_s"),
                        date_cell(one, "ends_s"), date_cell(one, "renew_at_s"),
                        cell(one, "issuer")});
    }
    if (rows.size() > 1) {
        display::print_rows(rows);
    } else {
        std::cout << "The hub has issued no certificate to " << call.name << ".\n";
    }
    if (const std::string secret = answer.value("enrolment_secret", "none"); secret != "none") {
        std::cout << "Its one-time secret is " << secret << ".\n";
    }
    if (answer.value("deleted", false)) {
        std::cout << "The device is deleted.\n";
    }
    if (answer.value("barred", false)) {
        std::cout << barred_sentence(call.name) << "\n";
    }
    return 0;
}

int make_enrolment_secret(const Call& call) {
    const Json answer = post_for_device(call);
    if (answer.is_null()) {
        return 2;
    }
    if (call.json) {
        print_answer(answer);
    } else {
        std::cout << answer.value("secret", "") << "\n";
        std::cerr << call.name << " can enrol once with this secret, until "
                  << date_cell(answer, "until_s") << ". It is not shown again.\n";
        warn_without_issuer(call.api);
    }
    return end_output("nobody knows the new secret: the same command replaces it");
}

int allow_device(const Call& call) {
    const Json answer = post_for_device(call);
    if (answer.is_null()) {
        return 2;
    }
    std::string said =
        call.name +
        (answer.value("was_barred", false) ? " may enrol or register again" : " was not barred");
    if (answer.value("deleted", false)) {
        said += "\nIt is deleted: add or import it again, unless its product creates devices.";
    }
    for (const Json& fingerprint : answer.value("still_revoked", Json::array())) {
        said +=
            "\nIts certificate of another CA stays revoked, until: causeway revocation remove " +
            fingerprint.get<std::string>();
    }
    return call.report(answer, said);
}

int revoke_certificates(const Call& call) {
    const std::string which = call.body.contains("serial")
                                  ? "the certificate " + call.body.value("serial", "")
                                  : std::string("all certificates");
    if (const int no = call.confirm("revoke " + which + " of " + call.name)) {
        return no;
    }
    const Json answer = post_for_device(call);
    if (answer.is_null()) {
        return 2;
    }
    const Json before = answer.value("revoked_before", Json::array());
    const bool has_other = answer.contains("other") || answer.contains("other_before");
    const int code = answer.at("revoked").empty() && before.empty() && !has_other ? 1 : 0;
    if (call.json) {
        print_answer(answer);
        return code;
    }
    display::print_lines(answer.at("revoked"), "revoked ");
    if (answer.contains("other")) {
        std::cout << "revoked the certificate of another CA with the fingerprint "
                  << cell(answer, "other") << "\n";
    }
    display::print_lines(before, "already revoked: ");
    if (answer.contains("other_before")) {
        std::cout << "already revoked: the certificate of another CA with the fingerprint "
                  << cell(answer, "other_before") << "\n";
    }
    if (code != 0) {
        std::cout << "Nothing was revoked: the hub knows of no such certificate.\n";
    }
    if (answer.value("secret_ended", false)) {
        std::cout << "Its one-time secret has ended.\n";
    }
    if (answer.value("barred", false)) {
        std::cout << barred_sentence(call.name) << "\n";
    }
    return code;
}

void add_device_verbs(CLI::App& device, int& exit_code) {
    const auto add = [&](const char* name, const char* help, int (*run)(const Call&)) {
        const Verb verb = queue_cli::add_verb(device, "device", name, help, run, exit_code);
        verb.app->add_option("DEVICE", verb.call->name, "PRODUCT/DEVICE")
            ->required()
            ->check([](const std::string& key) -> std::string {
                return auth::parse_device_key(key) ? "" : "a device is named PRODUCT/DEVICE";
            });
        return verb;
    };
    add("certificates", "The certificates that the hub has issued to it", list_certificates)
        .app->footer(
            "A certificate is pending until it has connected, and then current until a later one "
            "has.\n"
            "Example:\n  causeway device certificates pump/p7");

    const Verb arming = add("enrolment-secret",
                            "A one-time secret with which it gets a certificate; it is shown once",
                            make_enrolment_secret);
    arming.option("--days", "days", queue_cli::kNumber, "Days for which the secret is taken [30]");
    arming.app->footer(
        "It replaces an earlier secret, and a barred device can enrol with it. Standard output\n"
        "has the secret alone.\n"
        "Example:\n  secret=$(causeway device enrolment-secret pump/p7 --days 7)");

    const Verb revoking =
        add("revoke", "Revoke its certificates on all nodes, for good", revoke_certificates);
    revoking.option("--serial", "serial", queue_cli::kWord, "Only the one with this serial number")
        ->transform(CLI::Validator(to_plain_hex, ""));
    revoking.option("--reason", "reason", queue_cli::kWord, "Such as keyCompromise [unspecified]")
        ->check(check_revocation_reason);
    revoking.asks();
    revoking.app->footer(
        "Without --serial, this also revokes the certificate of another CA that it has shown "
        "last.\n"
        "A device that loses its last certificate is barred from enrolling.\n"
        "Example:\n  causeway device revoke pump/p7 --reason keyCompromise\n"
        "Exit code: 0 done, 1 nothing was revoked, 2 the request failed.");

    add("allow", "Let a deleted or barred device enrol or register again", allow_device)
        .app->footer("What was revoked stays so.\nExample:\n  causeway device allow pump/p7");
}

void add_product_verb(CLI::App& product, int& exit_code) {
    const auto given = std::make_shared<ProductEnrolmentArguments>();
    given->api = kDefaultApi;
    CLI::App* command =
        Subcommands<ProductEnrolmentArguments>{&product, given, &exit_code}.add_client(
            "enrolment", "Show or change how its devices get certificates", run_product_enrolment);
    command->add_option("NAME", given->product, "The product")->required();
    const auto add_flag = [command](const char* flag, std::optional<bool>& key, bool value,
                                    const char* help) {
        return command->add_flag_callback(flag, [&key, value] { key = value; }, help);
    };
    CLI::Option* enabling =
        add_flag("--enable", given->enabled, true, "Let its devices enrol; adds x509 to its auth");
    add_flag("--disable", given->enabled, false, "Let them enrol no more")->excludes(enabling);
    CLI::Option* creating = add_flag("--create", given->create, true,
                                     "A factory or claim certificate may add a new device");
    add_flag("--no-create", given->create, false, "Only devices that were added or imported enrol")
        ->excludes(creating);
    command->add_option("--days", given->days, "Days for which a certificate is valid")
        ->check(CLI::Range(1, kDaysMax));
    command
        ->add_option("--renew-after-end", given->renew_after_end_days,
                     "Days after its end in which a certificate may still renew itself")
        ->check(CLI::Range(0, kDaysMax));
    const auto add_list = [command](const char* flag, std::vector<std::string>& names,
                                    const char* type, const char* help) {
        command->add_option(flag, names, help)->type_name(type)->allow_extra_args(false);
    };
    add_list("--add-factory-ca", given->added_factory_cas, "FILE",
             "Devices may enrol with a certificate of this CA");
    add_list("--remove-factory-ca", given->removed_factory_cas, "FILE|HEX",
             "They may no more; a file or its SHA-256 fingerprint");
    add_list("--add-claim", given->added_claims, "FILE",
             "Devices may enrol with this certificate, which they share");
    add_list("--withdraw-claim", given->withdrawn_claims, "FILE|HEX",
             "They may no more; a file or its SHA-256 fingerprint");
    command->footer(
        "Examples:\n"
        "  causeway product enrolment pump\n"
        "  causeway product enrolment pump --enable --days 730\n"
        "  causeway product enrolment pump --create --add-factory-ca factory.crt\n"
        "More: docs/devices/certificates.md. Exit code: 0 done, 2 refused or the request failed.");
}

}  // namespace
}  // namespace causeway::root::enrolment_cli

namespace causeway::root {

void add_enrolment_commands(CLI::App& app, int& exit_code) {
    enrolment_cli::add_product_verb(*app.get_subcommand("product"), exit_code);
    enrolment_cli::add_device_verbs(*app.get_subcommand("device"), exit_code);
}

}  // namespace causeway::root
