// Where a request comes from, and who it claims to be.
#pragma once

#include "actors/access/login_desk.hpp"
#include "net/http/exchange.hpp"

namespace waybill::api {

/// Holds a token, for a browser.
inline constexpr std::string_view cookie_name = "waybill";

/// True if a page of another origin has made the request.
[[nodiscard]] bool is_foreign(const http::request& what);
/// A browser is never asked for `Basic`: it would show its own dialog over the console's form.
[[nodiscard]] bool is_from_browser(const http::request& what);
/// The token in the cookie; empty: there is none.
[[nodiscard]] std::string_view cookie_of(const http::request& what);
/// The facts about the peer. A request that a proxy has passed on is nobody's own.
[[nodiscard]] visitor_origin origin_of(const http::request& what);
/// From `Authorization`, or else from the cookie.
/// @throws problem 401: the header is neither `Basic` nor `Bearer`
[[nodiscard]] login_request login_of(const http::request& what);
/// The answer to a login that has failed. A guess is answered after a pause.
[[nodiscard]] http::answer refusal_of(const login_refused& why);

} // namespace waybill::api
