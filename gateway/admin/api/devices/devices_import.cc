// Many devices in one request, a JSON object a line. Each is one command; the request is answered
// when the last of them is applied.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/concat.h"
#include "gateway/access/auth/repeated_key.h"
#include "gateway/admin/api/devices/device_passwords.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr std::size_t kFailuresMax = 100;  // listed of a request; all are counted
// Devices that are read before they are replaced, of an import: those of all together stay below
// what may be asked at once (Records::kRecordReadsMax).
constexpr std::size_t kReadsMax = 32;
constexpr std::string_view kIsThereAlready = "is there already, with other content";

// Whether a deletion bars the device. Only then an import pays for reading the side record.
bool may_be_barred(const registry::Directory& directory, const auth::Device& device) {
    const auto product = directory.catalogue()->product(device.product);
    return product != nullptr &&
           (product->enrolment != auth::EnrolmentRules() || product->register_on_connect);
}

// A list that is imported again must not bring back a device that was deleted since. `take` gets
// the refusal, if there is one. The bar counts only while the device has no record.
void check_import_bar(RecordClient& records, const std::string& key,
                      absl::AnyInvocable<void(std::optional<io::HttpResponse>)> take) {
    read_revoked(
        records, key,
        [&records, key, told = std::move(take)](std::optional<RevokedOfDevice> side) mutable {
            if (!side || !side->barred) {
                told(side ? std::nullopt : std::optional(unavailable()));
                return;
            }
            records.find(key, [key, done = std::move(told)](const RecordsFound* found) mutable {
                if (found == nullptr) {
                    done(unavailable());
                } else if (found->records.empty()) {
                    done(error(403,
                               "it was deleted; if it is to return, first run causeway "
                               "device allow " +
                                   key));
                } else {
                    done(std::nullopt);
                }
            });
        });
}

}  // namespace

// The lines of an import that have succeeded.
struct ImportedLines {
    std::size_t lines = 0;
    std::size_t created = 0;
    std::size_t changed = 0;
    std::string first;  // keys, for the audit log
    std::string last;
};

// Where each key and each client id of an import has first stood.
class FirstLines {
public:
    // Returns what the device repeats, or an empty text.
    std::string note(const auth::Device& device, std::size_t line) {
        const char* what = "name";
        std::size_t first = by_key_.try_emplace(device.key(), line).first->second;
        if (first == line && !device.client_id.empty()) {
            what = "client_id";
            first = by_client_id_.try_emplace(device.client_id, line).first->second;
        }
        return first == line
                   ? ""
                   : concat(what, ": an earlier line has it too: give each device its own");
    }

private:
    std::map<std::string, std::size_t> by_key_;
    std::map<std::string, std::size_t> by_client_id_;
};

struct DevicesApi::Import : std::enable_shared_from_this<Import> {
    using Compare = std::function<void(auth::Device wanted, std::string clear_password)>;

    Import(io::HttpResponder to, std::string lines)
        : responder(std::move(to)), body(std::move(lines)) {}
    io::HttpResponder responder;
    std::string body;
    std::size_t at = 0;    // what was read of it
    std::size_t line = 0;  // the last one read, from 1
    bool replace = false;
    Generate generate = Generate::kNothing;
    auth::PasswordCost cost = auth::PasswordCost::kFull;
    bool waits = false;  // for room in the core
    bool reads = false;  // go_on() is at it, and what ends meanwhile needs no other
    std::size_t under_way = 0;
    std::size_t replacements = 0;  // of them: those whose record is read first
    ImportedLines done;
    std::size_t failed = 0;
    std::size_t again = 0;  // of them: their set was lost, the same line may do
    std::size_t kept = 0;   // of those done, with `generate`: had a secret, which is not told
    Json failures = Json::array();
    Json secrets = Json::array();
    FirstLines first_lines;

    // Effect: stores the device without reading first. If one is there, `compare` takes over.
    void create(DevicesApi& api, auth::Device device, std::size_t number, Compare compare);
    // Effect: notes the device. If an earlier line has its key or its client id, it is a failure.
    bool repeats(const auth::Device& device, std::size_t number) {
        const std::string repeated = first_lines.note(device, number);
        if (!repeated.empty()) {
            add_failure(number, device.key(), repeated);
        }
        return !repeated.empty();
    }
    void add_done(const std::string& key, Replacement::Effect effect) {
        ++done.lines;
        done.created += effect == Replacement::Effect::kCreated ? 1 : 0;
        done.changed += effect == Replacement::Effect::kChanged ? 1 : 0;
        done.first = done.first.empty() ? key : done.first;
        done.last = key;
    }
    void add_failure(std::size_t number, std::string_view key, std::string_view why) {
        if (++failed <= kFailuresMax) {
            failures.push_back(Json{{"line", number}, {"key", key}, {"error", why}});
        }
    }
    // Also when it is not known whether the device has it: nobody could tell it later.
    void add_secret(std::string_view key, std::string_view secret, bool password) {
        if (!secret.empty()) {
            secrets.push_back(Json{{"key", key}, {password ? "password" : "secret", secret}});
        }
    }
    void add_refusal(std::size_t number, std::string_view key, const io::HttpResponse& answer) {
        again += answer.status == 503 ? 1 : 0;
        add_failure(number, key, text_under(parse_json(answer.body), "error"));
    }
    [[nodiscard]] bool over() const { return at >= body.size() && under_way == 0; }
};

void DevicesApi::import(const io::HttpRequest& request, io::HttpResponder responder) {
    const std::string mode = request.query_value("mode").value_or("create");
    const auto lines =
        static_cast<std::size_t>(std::count(request.body.begin(), request.body.end(), '\n'));
    if (mode != "create" && mode != "replace") {
        responder.respond(error(400, "mode is create or replace"));
        return;
    }
    if (lines > kImportLinesMax) {
        responder.respond(error(413, "at most 2000 lines a request"));
        return;
    }
    const auto cost = cost_of(request);
    if (!cost) {
        responder.respond(cost.error());
        return;
    }
    if (imports_.size() >= kImportsMax) {
        responder.respond(retry_in_a_second("32 imports are under way: try again"));
        return;
    }
    auto made = std::make_shared<Import>(std::move(responder), request.body);
    made->replace = mode == "replace";
    made->cost = *cost;
    if (const auto what = request.query_value("generate")) {
        made->generate = *what == "password" ? Generate::kPassword : Generate::kSecret;
    }
    imports_.push_back(made);
    go_on(made);
}

// Reads lines while the core has room for what they give.
void DevicesApi::read_lines(const std::shared_ptr<Import>& import) {
    while (import->at < import->body.size()) {
        if (import->replacements >= kReadsMax) {
            return;  // settle() goes on
        }
        const std::size_t end = std::min(import->body.find('\n', import->at), import->body.size());
        const std::string_view line =
            std::string_view(import->body).substr(import->at, end - import->at);
        // Which set a line needs is not known before it is read: all must have room.
        if (!records_.has_room()) {
            import->waits = true;
            return;
        }
        import->at = end + 1;
        ++import->line;
        if (line.find_first_not_of(" \t\r") == std::string_view::npos) {
            continue;
        }
        if (const std::string twice = auth::repeated_key(line); !twice.empty()) {
            import->add_failure(import->line, "", "the key " + twice + " is given twice");
        } else if (import->replace) {
            submit_over(import, line, import->line);
        } else {
            submit(import, line, import->line);
        }
    }
}

void DevicesApi::go_on(const std::shared_ptr<Import>& import) {
    import->waits = false;
    import->reads = true;
    read_lines(import);
    import->reads = false;
    if (!import->over()) {
        return;
    }
    imports_.remove(import);
    Json answer{{"done", import->done.lines},
                {"created", import->done.created},
                {"changed", import->done.changed},
                {"unchanged", import->done.lines - import->done.created - import->done.changed},
                {"failed", import->failed},
                {"again", import->again},
                {"failures", import->failures}};
    if (import->generate != Generate::kNothing) {
        answer["secrets"] = std::move(import->secrets);
        answer["kept"] = import->kept;
    }
    io::HttpResponse response = ok(answer);
    response.notes = {{"done", std::to_string(import->done.lines)},
                      {"created", std::to_string(import->done.created)},
                      {"changed", std::to_string(import->done.changed)},
                      {"failed", std::to_string(import->failed)},
                      {"first", import->done.first},
                      {"last", import->done.last}};
    import->responder.respond(std::move(response));
}

void DevicesApi::Import::create(DevicesApi& api, auth::Device device, std::size_t number,
                                Compare compare) {
    const std::string key = device.key();
    device.incarnation = new_device_incarnation();
    std::string secret;
    if (generate == Generate::kSecret && device.secrets.empty()) {
        secret = new_secret();
        device.secrets.push_back({secret, 0});
    }
    const std::string value = auth::encode(device);
    if (value.size() > kLargeRecordValueBytesMax) {
        add_failure(number, key, "too large: a device is at most 64 KiB as it is stored");
        return;
    }
    ++under_way;
    auto stored = [&api, import = shared_from_this(), number, key, compare = std::move(compare),
                   secret = std::move(secret),
                   wanted = std::move(device)](const RecordClient::Outcome& outcome) {
        --import->under_way;
        if (outcome.may_be_done()) {
            import->add_secret(key, secret, false);
        }
        if (outcome.code == ResultCode::kOk) {
            import->add_done(key, Replacement::Effect::kCreated);
        } else if (outcome.code == ResultCode::kConflict && secret.empty()) {
            compare(wanted, {});
            return;
        } else if (outcome.code == ResultCode::kConflict) {
            import->add_failure(number, key, kIsThereAlready);
        } else {
            import->again += outcome.code ? 0 : 1;
            import->add_failure(number, key,
                                text_under(parse_json(refusal_of(outcome).body), "error"));
        }
        api.settle(import);
    };
    api.records_.put({key, kNoRecord, value}, std::move(stored));
}

void DevicesApi::submit(const std::shared_ptr<Import>& import, std::string_view line,
                        std::size_t number) {
    std::string password;
    auto device = auth::parse_device(line, &password);
    if (!device) {
        import->add_failure(number, "", device.error().message);
        return;
    }
    if (import->repeats(*device, number)) {
        return;
    }
    const std::string key = device->key();
    if (const std::string fault = fault_of(*device); !fault.empty()) {
        import->add_failure(number, key, fault);
        return;
    }
    // Salts and incarnations are random, so only the record that is there shows whether the line is
    // a repetition.
    const auto compare = [this, import, number](auth::Device wanted, std::string clear) {
        auto replacement = std::make_shared<Replacement>();
        replacement->device = std::move(wanted);
        replacement->expected = kNoRecord;
        replacement->password.text = std::move(clear);
        submit_replacement(import, replacement, number);
    };
    const Generate generate = import->generate;
    if (generate == Generate::kPassword || !password.empty() || !device->client_id.empty() ||
        !device->gateway.empty()) {
        compare(std::move(*device), std::move(password));
        return;
    }
    if (!may_be_barred(directory_, *device)) {
        import->create(*this, std::move(*device), number, compare);
        return;
    }
    // Only the read takes one of the kReadsMax places, so the puts still go in large batches.
    ++import->under_way;
    ++import->replacements;
    check_import_bar(
        records_, key,
        [this, import, number, compare, wanted = std::move(*device)](auto refusal) mutable {
            --import->under_way;
            --import->replacements;
            if (refusal) {
                import->add_refusal(number, wanted.key(), *refusal);
            } else {
                import->create(*this, std::move(wanted), number, compare);
            }
            settle(import);
        });
}

void DevicesApi::submit_over(const std::shared_ptr<Import>& import, std::string_view line,
                             std::size_t number) {
    Json json = parse_json(line);
    const auto expected = expected_of({}, json);
    if (!expected) {
        import->add_failure(number, "", "revision must be a number");
        return;
    }
    auto replacement = std::make_shared<Replacement>();
    replacement->expected = *expected;
    if (json.is_object()) {
        take_device_body(json);
    }
    auto device =
        auth::parse_device(json.is_object() ? compact_json(without_nulls(json)) : std::string(line),
                           &replacement->password.text);
    if (!device) {
        import->add_failure(number, "", device.error().message);
        return;
    }
    if (const std::string fault = fault_of(*device); !fault.empty()) {
        import->add_failure(number, device->key(), fault);
        return;
    }
    if (import->repeats(*device, number)) {
        return;
    }
    replacement->device = std::move(*device);
    replacement->body = std::move(json);
    submit_replacement(import, replacement, number);
}

void DevicesApi::submit_replacement(const std::shared_ptr<Import>& import,
                                    const std::shared_ptr<Replacement>& replacement,
                                    std::size_t number) {
    replacement->generate = import->generate;
    replacement->password.cost = import->cost;
    replacement->password.bulk = true;
    replacement->password.any_cost = !import->replace;
    replacement->done = [this, import, number](Replacement& self, const io::HttpResponse& answer) {
        const std::string key = self.device.key();
        --import->under_way;
        --import->replacements;
        import->add_secret(key, self.secret, self.generate == Generate::kPassword);
        if (answer.status == 200) {
            import->add_done(key, self.effect);
            import->kept += self.kept ? 1 : 0;
        } else if (answer.status == 409 && !import->replace && !self.client_id_refused) {
            import->add_failure(number, key, kIsThereAlready);
        } else {
            import->add_refusal(number, key, answer);
        }
        settle(import);
    };
    ++import->under_way;
    ++import->replacements;
    if (!may_be_barred(directory_, replacement->device)) {
        replace(replacement);
        return;
    }
    check_import_bar(records_, replacement->device.key(), [this, replacement](auto refusal) {
        refusal ? replacement->done(*replacement, std::move(*refusal)) : replace(replacement);
    });
}

// One line is done: reads more if that was what it waited for, and answers behind the last.
void DevicesApi::settle(const std::shared_ptr<Import>& import) {
    const bool read = import->at >= import->body.size();
    if (!import->waits && !import->reads && (!read || import->under_way == 0)) {
        go_on(import);
    }
}

void DevicesApi::on_room() {
    const std::vector<std::shared_ptr<Import>> all(imports_.begin(), imports_.end());
    for (const auto& import : all) {
        if (import->waits) {
            go_on(import);
        }
    }
}

}  // namespace causeway::api
