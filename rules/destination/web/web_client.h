// What InfluxDB and S3 share: HTTP requests that block a destination's thread until their Deadline
// is over, and what every server's failures mean. Internal to rules/destination/web.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/curl/client.h"
#include "core/io/loop.h"
#include "core/io/timer.h"
#include "rules/destination/destination.h"

namespace causeway::rules {

// Keeps one connection. libcurl replaces it unnoticed if the server has closed it.
class WebClient {
public:
    explicit WebClient(const DestinationOptions& options);

    // The sink's "url" without a slash at its end.
    [[nodiscard]] const std::string& url() const { return url_; }

    // Effect: one request, which has the deadline's whole time. The answer's body has no secret.
    [[nodiscard]] curl::Reply request(const curl::Call& call, std::string_view body,
                                      Deadline& deadline);

    // Effect: `secret` is hidden in answers, like the sink's own secrets.
    void hide(std::string secret) { secrets_.push_back(std::move(secret)); }

    // The steps of a trial up to `place`, which is the database or the bucket, by the outcome of a
    // request to it. They end with the first that failed.
    [[nodiscard]] std::vector<TrialStep> steps_to(TrialStep place,
                                                  const DeliveryOutcome& outcome) const;

private:
    std::string url_;
    std::vector<std::string> secrets_;
    DestinationTls tls_;
    io::Loop loop_;
    io::Timer slice_;
    curl::Client client_;
};

// The outcome of a request that failed through no fault of its records. `words` are the server's.
[[nodiscard]] DeliveryOutcome retry_of(const curl::Reply& reply, std::string_view words);

// `done` is what the step says if the outcome is good.
[[nodiscard]] TrialStep step_of(std::string name, const DeliveryOutcome& outcome, std::string done);

}  // namespace causeway::rules
