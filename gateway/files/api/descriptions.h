// What the OpenAPI file and the manual say of the routes for stored files.
// gateway/http/openapi.h explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kFileDescriptions = R"md(
# GET /v1/files
Lists the stored files and the unfinished uploads by name. See docs/devices/files.md.

# GET /v1/files/{file}
Shows a file or an unfinished upload.

Answer:
- `id`: A number in decimal digits that no other file of the hub has had.
- `size`, `sha256`, `md5`: The hub has computed those of a `stored` file from what it holds. An
  upload has the announced size and SHA-256.

Statuses:
- 404: There is no such file.

# PUT /v1/files/{file}
Begins an upload, whose parts then go to `PUT /v1/files/{file}/content`. The name is 1 to 128 of
`A-Z a-z 0-9 _ . : -`. If the hub has this file already, the answer has the state `stored`, and
nothing is left to do. An unfinished upload of the same content goes on where it stopped, and one of
other content is replaced.

Request:
- `size`, `sha256`: The file's size in bytes, at most 1 GiB, and its SHA-256 in hexadecimal.
- `idle_s`: The hub deletes the upload when it has got no part for this long. The default is 120.

Answer:
- `next_offset`, `part_bytes`: Where the next part begins, and the size of every part but the last.

Statuses:
- 201: A new upload has begun.
- 409: A stored file of this name has other content.
- 507: The hub has no room for the file.

# PUT /v1/files/{file}/content
Stores the body as one part of an upload, and answers when it is durable. Any node takes any part,
and sending one again does no harm. The answer to the last part has the state `stored`.

Request:
- `?id`, `?offset`: The `id` and the `next_offset` of the previous answer.

Statuses:
- 400: The part has the wrong size. With `wrong_sha256`, the whole file has another SHA-256 than
  announced, and the upload is deleted.
- 404: The upload was silent for too long, or was deleted or replaced.
- 409: An earlier part is missing.
- 507: The hub has no room, and the upload is deleted.

# GET /v1/files/{file}/content
Answers with the file's bytes. Devices do not use this route, but the address in their command.

Statuses:
- 404: There is no such file.
- 409: Its upload has not finished.

# DELETE /v1/files/{file}
Deletes a file or an unfinished upload.

Statuses:
- 404: There is no such file.
- 409: Open jobs need the file (`in_use`). The answer lists them in `jobs`.
- 503: A set that may have such a job does not answer.
)md";

}  // namespace causeway::api
