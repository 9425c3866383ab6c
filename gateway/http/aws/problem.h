// What SQS's clients are told when something is refused. SDKs choose an exception, and whether to
// try again, by these words and statuses. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <tl/expected.hpp>

namespace causeway::sqs {

struct Code {
    std::string_view type;  // in the JSON form
    int status = 400;
    std::string_view older{};  // in the Query form, if that has another

    [[nodiscard]] std::string_view in_query() const { return older.empty() ? type : older; }
    [[nodiscard]] bool of_sender() const { return status < 500; }
};

inline constexpr Code kAccessDenied{"AccessDeniedException", 403, "AccessDenied"};
inline constexpr Code kBatchIdsNotDistinct{"BatchEntryIdsNotDistinct", 400,
                                           "AWS.SimpleQueueService.BatchEntryIdsNotDistinct"};
inline constexpr Code kBatchTooLong{"BatchRequestTooLong", 400,
                                    "AWS.SimpleQueueService.BatchRequestTooLong"};
inline constexpr Code kEmptyBatch{"EmptyBatchRequest", 400,
                                  "AWS.SimpleQueueService.EmptyBatchRequest"};
inline constexpr Code kIncompleteSignature{"IncompleteSignatureException", 400,
                                           "IncompleteSignature"};
inline constexpr Code kInternalError{"InternalError", 500};
inline constexpr Code kInvalidAction{"InvalidAction"};
inline constexpr Code kInvalidAttributeName{"InvalidAttributeName"};
inline constexpr Code kInvalidAttributeValue{"InvalidAttributeValue"};
inline constexpr Code kInvalidBatchId{"InvalidBatchEntryId", 400,
                                      "AWS.SimpleQueueService.InvalidBatchEntryId"};
inline constexpr Code kInvalidContents{"InvalidMessageContents"};
inline constexpr Code kInvalidKey{"UnrecognizedClientException", 403, "InvalidClientTokenId"};
inline constexpr Code kInvalidReceipt{"ReceiptHandleIsInvalid", 404};
inline constexpr Code kInvalidValue{"InvalidParameterValueException", 400, "InvalidParameterValue"};
inline constexpr Code kMalformed{"SerializationException", 400, "MalformedInput"};
inline constexpr Code kMissingAction{"MissingAction"};
inline constexpr Code kMissingParameter{"MissingRequiredParameterException", 400,
                                        "MissingParameter"};
inline constexpr Code kNoQueue{"QueueDoesNotExist", 400, "AWS.SimpleQueueService.NonExistentQueue"};
inline constexpr Code kNoResource{"ResourceNotFoundException", 404};
inline constexpr Code kOverLimit{"OverLimit", 403};
inline constexpr Code kQueueExists{"QueueNameExists", 400, "QueueAlreadyExists"};
inline constexpr Code kRequestExpired{"RequestExpired"};
inline constexpr Code kThrottled{"RequestThrottled", 429};
inline constexpr Code kTooManyEntries{"TooManyEntriesInBatchRequest", 400,
                                      "AWS.SimpleQueueService.TooManyEntriesInBatchRequest"};
inline constexpr Code kUnavailable{"ServiceUnavailable", 503};
inline constexpr Code kUnsupported{"UnsupportedOperation", 400,
                                   "AWS.SimpleQueueService.UnsupportedOperation"};
inline constexpr Code kWrongSignature{"InvalidSignatureException", 403, "SignatureDoesNotMatch"};

struct Problem {
    Code code;
    std::string text;
};

template <typename T>
using Or = tl::expected<T, Problem>;

// `parts` are joined into the one sentence of the Problem.
template <typename... Parts>
[[nodiscard]] tl::unexpected<Problem> refuse(const Code& code, const Parts&... parts) {
    std::string text;
    (text.append(parts), ...);
    return tl::unexpected(Problem{code, std::move(text)});
}

}  // namespace causeway::sqs
