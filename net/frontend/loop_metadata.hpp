// The node's metadata replica as a loop uses it. News and answers reach the loop in the order in
// which the replica gave them.
#pragma once

#include "actors/metadata/metadata_client.hpp"
#include "net/frontend/loop.hpp"

namespace waybill::frontend {

/// On the loop.
class loop_metadata {
public:
  explicit loop_metadata(loop& on) : loop_{on}, client_{on.node().system} {}

  /// @param handler is called on the loop, until that ends
  void subscribe(std::string_view prefix, std::function<void(const metadata_news&)> handler) const {
    client_.subscribe(
        prefix, [post = loop_.make_poster(), handler = std::move(handler)](metadata_news news) {
          post([handler, news = std::move(news)] { handler(news); });
        });
  }

  /// As `metadata_client::ask`.
  [[nodiscard]] pending<result<versioned_record>> ask(metadata_request request) const {
    pending<result<versioned_record>> answer{loop_};
    client_.ask(std::move(request),
                loop_.from_any_thread<result<versioned_record>>(answer.callback()));
    return answer;
  }

private:
  loop& loop_;
  metadata_client client_;
};

} // namespace waybill::frontend
