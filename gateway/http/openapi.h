// The OpenAPI 3.1 file of a table of routes, and the shapes that its rows are written in. Pure.
//
//   text bool int number any
//   1..100            a whole number in these limits
//   a|b               one of these words
//   shape?            that, or null
//   [shape]           a list
//   {a b!:int ...}    an object with a text, a required number, and perhaps other keys
//   Name              what Routes::define() was given
//   text/plain        a body of this media type
//
// A query is written like the inside of an object. An answer may always have more keys. If the
// query is only `limit`, the first list of the answer is cut to it.
//
// The text for Routes::describe() is Markdown, with a section for each route. The manual's pages
// are made from it (scripts/reference), which turns the three lists into tables:
//
//   # POST /v1/things/{id}
//   Paragraphs, and examples that are indented by four spaces. The path of a page becomes a link.
//
//   Request:
//   - `?max`, `size`: What a parameter of the query means, or a key of the body.
//
//   Answer:
//   - `count`: What a key of the answer means.
//
//   Statuses:
//   - 409: What causes it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace causeway::api {

class Routes;

// The keys in the shape of an object. `members` is the text after its opening brace.
[[nodiscard]] std::vector<std::string_view> keys_of(std::string_view members);
// The key of the first member of an object that is a list.
[[nodiscard]] std::string_view first_list_of(std::string_view shape);
[[nodiscard]] bool is_media_type(std::string_view shape);
// Returns the JSON Schema of a shape that names no other. Only `...` allows further keys.
[[nodiscard]] std::string schema_text(std::string_view shape);

// `registration` is the route table of the listener at which devices register, or null.
[[nodiscard]] std::string openapi_text(const Routes& routes, const Routes* registration,
                                       std::string_view version);

}  // namespace causeway::api
