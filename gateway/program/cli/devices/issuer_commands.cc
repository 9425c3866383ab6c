// `causeway issuer` and `causeway revocation`: clients of the HTTP API
// (docs/devices/certificates.md).
#include <cstdint>
#include <iostream>

#include <CLI/CLI.hpp>

#include "certs/issue.h"
#include "gateway/program/cli/devices/certificate_arguments.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/verb.h"

namespace causeway::root::issuer_cli {
namespace {

using display::cell;
using display::counted;
using display::date_cell;
using display::Json;
using queue_cli::Call;
using queue_cli::Verb;

// Returns an empty text if the hub has no issuer.
std::string current_issuer_in(const Json& answer) {
    for (const Json& issuer : answer.at("issuers")) {
        if (issuer.value("state", "") == "current") {
            return issuer.value("id", "");
        }
    }
    return "";
}

// Says nothing unless a former issuer is left.
void print_move(const Json& answer) {
    constexpr std::uint64_t kSecondsInDay = 86'400;
    std::uint64_t moved = 0;
    std::uint64_t left = 0;
    bool has_former = false;
    for (const Json& issuer : answer.at("issuers")) {
        const std::string state = issuer.value("state", "");
        const auto devices = issuer.value("devices", std::uint64_t{0});
        moved += state == "current" ? devices : 0;
        left += state == "former" ? devices : 0;
        has_former = has_former || state == "former";
    }
    if (!has_former) {
        return;
    }
    std::cout << "\nThe move to " << current_issuer_in(answer) << " began at "
              << date_cell(answer, "since_s") << ". ";
    if (left == 0) {
        std::cout << "No device uses a former issuer, so `causeway issuer retire ID` can end it.\n";
        return;
    }
    const Json last{{"due_s", answer.value("since_s", std::uint64_t{0}) +
                                  answer.value("move_days", std::uint64_t{0}) * kSecondsInDay}};
    std::cout << "It has reached " << moved << " of " << counted(moved + left, "device") << " ("
              << 100 * moved / (moved + left) << " %).\nThe others are due to renew by "
              << date_cell(last, "due_s") << ". `causeway device list --issuer ID` names them.\n";
}

void print_issuers(const Json& answer) {
    if (answer.at("issuers").empty()) {
        std::cout << "The hub has no issuer. Make one with `causeway cert init-issuer`, and name "
                     "its folder in issuer_dir.\nIf you have done that and restarted the hub, "
                     "`causeway serve --check` as its user says why it is refused.\n";
        return;
    }
    display::Rows rows{{"ISSUER", "STATE", "ENDS", "KEY HERE", "DEVICES", "SUBJECT"}};
    for (const Json& one : answer.at("issuers")) {
        rows.push_back({cell(one, "id"), cell(one, "state"), date_cell(one, "ends_s"),
                        cell(one, "signs_here"), cell(one, "devices"), cell(one, "subject")});
    }
    display::print_rows(rows);
    print_move(answer);
}

int list_issuers(const Call& call) { return call.show("?count=true", print_issuers); }

// Posts the call's verb. `told` is the member of the answer that names the issuer.
int change_issuer(const Call& call, const char* told, const char* effect) {
    const auto answer =
        json_or_exit_code(send_request("POST", call.url("/" + call.verb), call.body.dump()));
    return answer ? call.report(*answer, "issuer " + cell(*answer, told) + effect) : answer.error();
}

int use_issuer(const Call& call) {
    return change_issuer(call, "current", " signs now; `causeway issuer list` shows the move");
}

int retire_issuer(const Call& call) {
    const int no = call.confirm("make all nodes refuse the certificates of issuer " + call.name);
    return no != 0 ? no : change_issuer(call, "retired", " is retired");
}

int save_revocation_list(const Call& given) {
    Call call = given;
    if (call.name.empty()) {
        const Json issuers = call.ask("GET", "");
        if (issuers.is_null()) {
            return 2;
        }
        call.name = current_issuer_in(issuers);
        if (call.name.empty()) {
            return print_error("the hub has no issuer, and so no revocation list");
        }
    }
    const HttpAnswer list = send_request("GET", call.url("/crl"));
    if (!list.error.empty() || list.status != 200) {
        return json_or_exit_code(list).error();
    }
    const std::string file = call.filter.value("file", "");
    if (const auto written = certs::write_certificate(file, list.body, true); !written) {
        return print_error(written.error());
    }
    // The file may be standard output, which then has the list alone.
    if (call.json) {
        return print_answer({{"issuer", call.name}, {"file", file}});
    }
    std::cerr << "the revocation list of issuer " << call.name << " is in " << file << "\n";
    return 0;
}

int add_revocation(const Call& call) {
    const auto certificate = read_file_or_fingerprint(call.payload);
    if (!certificate) {
        return print_error(certificate.error());
    }
    if (certificate->is_authority) {
        return print_error(call.payload +
                           " is a CA's certificate; take that out of client_ca, or use `causeway "
                           "issuer retire`");
    }
    // Only the certificate is sent, since its file may also hold a private key.
    Json body = call.body;
    if (certificate->der.empty()) {
        body["fingerprint"] = certificate->fingerprint;
    } else {
        body["certificate"] = certs::certificate_pem(certificate->der);
    }
    const std::string name =
        certificate->subject.empty() ? certificate->fingerprint : certificate->subject;
    if (const int no = call.confirm("revoke the certificate " + name + " on all nodes", false)) {
        return no;
    }
    const Json answer = call.ask("POST", "", body);
    if (answer.is_null()) {
        return 2;
    }
    const std::string whose = answer.contains("device") ? " of " + cell(answer, "device") : "";
    return call.report(answer, "revoked " + cell(answer, "fingerprint") + whose);
}

int list_revocations(const Call& call) {
    return call.show("", [](const Json& answer) {
        display::Rows rows{{"FINGERPRINT", "REVOKED", "REASON", "ENDS", "SUBJECT"}};
        for (const Json& one : answer.at("revocations")) {
            rows.push_back({cell(one, "fingerprint"), date_cell(one, "revoked_s"),
                            cell(one, "reason"), date_cell(one, "ends_s"), cell(one, "subject")});
        }
        display::print_rows(rows);
    });
}

int remove_revocation(const Call& call) {
    return call.report(call.ask("DELETE", ""), call.name + " is revoked no more");
}

void add_issuer_verbs(CLI::App& issuer, int& exit_code) {
    issuer.require_subcommand(1)->footer(
        "To replace the issuer:\n"
        "  causeway cert init-issuer --dir hub/certs    and copy the pair to every node\n"
        "  causeway issuer use 5d41402abc4b2a76\n"
        "  causeway issuer list                         until all devices have moved\n"
        "  causeway issuer retire 9b71d224bd62f378\n"
        "More: docs/devices/certificates.md. Exit code: 0 done, 1 refused, 2 the request failed.");
    const auto add = [&](const char* name, const char* help, int (*run)(const Call&)) {
        return queue_cli::add_verb(issuer, "issuer", name, help, run, exit_code);
    };
    const auto add_id = [](const Verb& verb, const char* help) {
        return verb.app->add_option("ISSUER", verb.call->name, help)
            ->transform(CLI::Validator(to_plain_hex, ""));
    };
    add("list", "Every issuer with its devices, and the progress of a move", list_issuers);

    const Verb using_it = add("use", "Sign with this one, and move the fleet to it", use_issuer);
    add_id(using_it, "Its id")->required();
    using_it.option("--move-days", "move_days", queue_cli::kNumber,
                    "Days within which the devices of other issuers are due to renew [30]");

    const Verb retiring = add("retire", "Refuse all its certificates, for good", retire_issuer);
    add_id(retiring, "Its id")->required();
    retiring.toggle("--force", "force", "Also if devices still use it, which locks them out");
    retiring.asks();

    const Verb saving = add("crl", "Save its revocation list, in DER", save_revocation_list);
    add_id(saving, "Its id [the current one]");
    saving.into(saving.call->filter, "-o,--out", "file", queue_cli::kWord, "The file to write")
        ->type_name("FILE")
        ->required();
    saving.app->footer("Example:\n  causeway issuer crl -o devices.crl");
}

void add_revocation_verbs(CLI::App& revocation, int& exit_code) {
    revocation.require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway revocation add stolen.crt --reason keyCompromise\n"
        "  causeway revocation list\n"
        "A certificate that the hub has issued is revoked at its device, and for good: see\n"
        "`causeway device certificates`. More: docs/devices/certificates.md.\n"
        "Exit code: 0 done, 1 you said no, 2 the request failed.");
    const auto add = [&](const char* name, const char* help, int (*run)(const Call&)) {
        return queue_cli::add_verb(revocation, "revocation", name, help, run, exit_code);
    };
    const Verb adding = add("add", "Revoke one certificate of any CA on all nodes", add_revocation);
    adding.app->add_option("FILE", adding.call->payload, "Its file, or its SHA-256 fingerprint")
        ->required();
    adding.option("--reason", "reason", queue_cli::kWord, "Such as keyCompromise [unspecified]")
        ->check(check_revocation_reason);
    adding.asks();

    add("list", "The revoked certificates of other CAs", list_revocations);

    const Verb removing = add("remove", "Accept one of those again", remove_revocation);
    removing.app->add_option("FINGERPRINT", removing.call->name, "As the list shows it")
        ->transform(CLI::Validator(to_plain_hex, ""))
        ->required();
}

}  // namespace
}  // namespace causeway::root::issuer_cli

namespace causeway::root {

void add_issuer_commands(CLI::App& app, int& exit_code) {
    issuer_cli::add_issuer_verbs(
        *app.add_subcommand("issuer", "The CAs with which the hub signs devices' certificates"),
        exit_code);
    issuer_cli::add_revocation_verbs(
        *app.add_subcommand("revocation", "Single certificates that all nodes refuse"), exit_code);
}

}  // namespace causeway::root
