#include "gateway/program/cli/devices/rotate.h"

#include <chrono>
#include <iostream>
#include <thread>
#include <utility>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/standard_output.h"

namespace causeway::root {

using Json = nlohmann::json;

namespace {

constexpr int kRotationTries = 6;

bool unanswered(const HttpAnswer& answer) { return !answer.error.empty() || answer.status == 503; }

class Rotation {
public:
    explicit Rotation(RotateRequest request) : request_(std::move(request)) {}

    Json run() {
        HttpAnswer answer = try_once();
        for (int tries = 1; unanswered(answer) && tries < kRotationTries; ++tries) {
            std::this_thread::sleep_for(std::chrono::milliseconds(100 << tries));
            answer = try_once();
        }
        Json made = json_or_null(answer);
        if (made.is_null() && unknown_) {
            std::cerr << "There may be a new secret that nobody knows. To replace that one only, "
                         "if there is: the same command with --again "
                      << request_.again << "\n";
        }
        return made;
    }

private:
    HttpAnswer post() {
        Json how{{"grace_s", request_.grace_s}};
        if (repeats_) {
            how["again"] = request_.again;
        }
        if (!request_.password_hash.empty()) {
            how["password"] = request_.password_hash;
        } else if (generates_) {
            how["generate"] = "password";
        }
        return send_request("POST", request_.url + "/rotate", how.dump());
    }

    HttpAnswer try_once() {
        HttpAnswer shown = send_request("GET", request_.url);
        if (!shown.error.empty() || shown.status != 200) {
            return shown;
        }
        const Json record = Json::parse(shown.body);
        if (!repeats_) {
            // Each time: after somebody else's change the newest secret would look like a lost one.
            request_.again = record.value("revision", std::uint64_t{0});
        }
        // The API would give it its first secret, and leave the password as it is.
        if (request_.password_hash.empty() && record.contains("passwords") &&
            !record.contains("secrets")) {
            generates_ = true;
        }
        HttpAnswer answer = post();
        if (answer.status == 409 && request_.password_hash.empty() &&
            Json::parse(answer.body, nullptr, false).value("needs", "") == "password") {
            generates_ = true;
            answer = post();
        }
        if (unanswered(answer) && answer.body.find("nothing was done") == std::string::npos) {
            unknown_ = true;
            repeats_ = true;
        }
        return answer;
    }

    RotateRequest request_;
    bool generates_ = false;  // the hub is asked for a password
    bool repeats_ = request_.again != 0;
    bool unknown_ = false;  // whether there is a secret that nobody was told
};

}  // namespace

nlohmann::json rotate_credential(RotateRequest request) {
    return Rotation(std::move(request)).run();
}

int print_rotated(const Json& told) {
    const int code = print_answer(told);
    return code != 0
               ? code
               : end_output("nobody knows the new one: the same command with --again " +
                            std::to_string(told.value("again", std::uint64_t{0})) + " replaces it");
}

}  // namespace causeway::root
