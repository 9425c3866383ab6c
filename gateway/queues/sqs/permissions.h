// SQS's permissions as the rights of a queue. An account is the id of a token. Only the rights
// decide who may do what; a label just remembers which of them it gave. Pure; any thread.
#pragma once

#include <string>

#include "gateway/queues/sqs/request.h"

namespace causeway::sqs {

// Idempotent. Errors: the label stands for something else, or an account or action is unknown.
[[nodiscard]] Or<void> add_permission(const Request& request, queues::Document& document);
// Rights that another label also gives stay. Errors: there is no such label.
[[nodiscard]] Or<void> remove_permission(const std::string& label, queues::Document& document);
void remove_permissions(queues::Document& document);

// The labels as statements of an IAM policy, with the accounts that still have their rights. Empty:
// there are none.
[[nodiscard]] std::string policy_of(const queues::Document& document, const std::string& arn);

}  // namespace causeway::sqs
