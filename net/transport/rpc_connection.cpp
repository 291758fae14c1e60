// Each message takes one turn of the loop, so what it has caused comes before the next one.
#include "net/transport/rpc_connection.hpp"

#include <capnp/any.h>
#include <capnp/serialize.h>
#include <kj/debug.h>

#include <algorithm>

namespace waybill {

namespace {

kj::ArrayPtr<const capnp::word> message_words(std::string_view bytes) {
  return {reinterpret_cast<const capnp::word*>(bytes.data()), bytes.size() / sizeof(capnp::word)};
}

class incoming_message final : public capnp::IncomingRpcMessage {
public:
  incoming_message(shared_bytes bytes, capnp::ReaderOptions options)
      : bytes_{std::move(bytes)}, reader_{message_words(bytes_.view()), options} {}
  capnp::AnyPointer::Reader getBody() override { return reader_.getRoot<capnp::AnyPointer>(); }
  std::size_t sizeInWords() override { return reader_.sizeInWords(); }

private:
  const shared_bytes bytes_;
  capnp::FlatArrayMessageReader reader_;
};

} // namespace

class rpc_connection::outgoing final : public capnp::OutgoingRpcMessage {
public:
  outgoing(rpc_connection& over, unsigned words)
      : over_{over}, builder_{words == 0 ? capnp::SUGGESTED_FIRST_SEGMENT_WORDS : words} {}
  capnp::AnyPointer::Builder getBody() override { return builder_.getRoot<capnp::AnyPointer>(); }
  std::size_t sizeInWords() override { return builder_.sizeInWords(); }

  /// `Finish` only frees what the peer keeps of a call. A client's answers say nothing but that a
  /// delivery has come.
  void send() override {
    KJ_REQUIRE(sizeInWords() < message_bytes_max / sizeof(capnp::word),
               "the message is larger than the 128 MiB that a peer reads");
    auto message = builder_.getRoot<capnp::rpc::Message>();
    if (auto* const guard = over_.options_.guard)
      guard->sending(message, over_.output_);
    using enum message_output::urgency;
    over_.send(builder_,
               message.isFinish() || (message.isReturn() && over_.is_client_) ? may_wait : awaited);
  }

private:
  rpc_connection& over_;
  capnp::MallocMessageBuilder builder_;
};

rpc_connection::rpc_connection(transport_socket socket, kj::Timer& timer, options given)
    : stream_{socket.stream}, options_{given}, calls_{std::make_shared<call_stream>(*this)},
      output_{socket, timer, *this}, next_turn_{[this] { advance(); }}, reading_{[this] {
        finish_read();
      }} {
  auto end = kj::newPromiseAndFulfiller<void>();
  disconnected_ = end.promise.fork();
  disconnecting_ = kj::mv(end.fulfiller);
}

rpc_connection::~rpc_connection() noexcept(false) {
  close();
  rpc_ = nullptr; // it calls this object
}

void rpc_connection::close() {
  failed(stream_ended());
  output_.close();
  calls_->disconnect();
}

// ---- For the RPC system -------------------------------------------------------------------------

void rpc_connection::serve(capnp::Capability::Client offered) {
  capnp::TwoPartyVatNetworkBase& network = *this;
  peer_id_.initRoot<vat_id>().setSide(capnp::rpc::twoparty::Side::CLIENT);
  rpc_ = kj::heap(capnp::makeRpcServer(network, kj::mv(offered)));
  rpc_->setFlowLimit(options_.unanswered_bytes_max / sizeof(capnp::word));
}

capnp::Capability::Client rpc_connection::bootstrap() {
  capnp::TwoPartyVatNetworkBase& network = *this;
  is_client_ = true;
  peer_id_.initRoot<vat_id>().setSide(capnp::rpc::twoparty::Side::SERVER);
  rpc_ = kj::heap(capnp::makeRpcClient(network));
  return rpc_->bootstrap(getPeerVatId());
}

/// The RPC system releases it after `shutdown`.
auto rpc_connection::lend_to_rpc() -> kj::Own<Connection> {
  return kj::attachRef(static_cast<Connection&>(*this),
                       kj::defer([this] { disconnecting_->fulfill(); }));
}

auto rpc_connection::connect(vat_id::Reader /*peer*/) -> kj::Maybe<kj::Own<Connection>> {
  return lend_to_rpc();
}

auto rpc_connection::accept() -> kj::Promise<kj::Own<Connection>> {
  if (is_client_ || std::exchange(is_accepted_, true))
    return kj::NEVER_DONE;
  return lend_to_rpc();
}

auto rpc_connection::getPeerVatId() -> vat_id::Reader { return peer_id_.getRoot<vat_id>(); }

kj::Own<capnp::OutgoingRpcMessage> rpc_connection::newOutgoingMessage(unsigned words) {
  return kj::heap<outgoing>(*this, words);
}

/// The RPC system delivers the previous call in a later turn, and no frame may overtake that.
auto rpc_connection::receiveIncomingMessage() -> kj::Promise<next_message> {
  return kj::evalLater([this]() -> kj::Promise<next_message> {
    if (failure_)
      return kj::cp(*failure_);
    auto next = kj::newPromiseAndFulfiller<next_message>();
    receiver_ = kj::mv(next.fulfiller);
    next_turn_.schedule();
    return kj::mv(next.promise);
  });
}

kj::Promise<void> rpc_connection::shutdown() {
  failed(stream_ended());
  input_.discard();
  if (options_.guard != nullptr)
    options_.guard->input_ended();
  output_.close();
  auto written = kj::newPromiseAndFulfiller<void>();
  shutting_down_ = kj::mv(written.fulfiller);
  if (!output_.has_backlog())
    shutting_down_->fulfill();
  return written.promise.then(
      [this] { kj::runCatchingExceptions([this] { stream_.shutdownWrite(); }); });
}

// ---- Writing ------------------------------------------------------------------------------------

void rpc_connection::send(capnp::MessageBuilder& message, message_output::urgency how) {
  output_.write(message.getSegmentsForOutput(), how);
  resume();
}

void rpc_connection::drained() {
  if (options_.guard != nullptr)
    options_.guard->drained();
  if (shutting_down_.get() != nullptr)
    shutting_down_->fulfill();
  resume();
}

void rpc_connection::failed(kj::Exception why) {
  reading_.cancel();
  if (shutting_down_.get() != nullptr)
    shutting_down_->fulfill();
  if (receiver_.get() != nullptr)
    std::exchange(receiver_, nullptr)->reject(kj::cp(why));
  if (!failure_)
    failure_.emplace(kj::mv(why));
}

// ---- Reading ------------------------------------------------------------------------------------

void rpc_connection::resume() {
  if (std::exchange(is_paused_, false))
    next_turn_.schedule();
}

void rpc_connection::finish_read() {
  std::size_t bytes = 0;
  try {
    bytes = reading_.take();
  } catch (kj::Exception& e) {
    return failed(kj::mv(e));
  }
  input_.received(bytes);
  if (bytes > 0)
    advance();
  else if (input_.is_amid_message())
    failed(KJ_EXCEPTION(DISCONNECTED, "the connection was closed in the middle of a message"));
  else
    std::exchange(receiver_, nullptr)->fulfill(nullptr);
}

void rpc_connection::advance() {
  if (receiver_.get() == nullptr)
    return;
  // A limit holds until its message has been read, which therefore never pauses half-way.
  if (bytes_max_ == 0 && calls_->unanswered_bytes() <= options_.unanswered_bytes_max)
    bytes_max_ = options_.guard != nullptr ? options_.guard->next_bytes_max() : message_bytes_max;
  is_paused_ = bytes_max_ == 0;
  if (is_paused_)
    return;
  try {
    if (const auto message = input_.next(bytes_max_))
      dispatch(*message);
    else
      start_read();
  } catch (kj::Exception& e) {
    failed(kj::mv(e));
  } catch (const std::exception& e) {
    failed(KJ_EXCEPTION(FAILED, e.what()));
  }
}

void rpc_connection::start_read() {
  const auto read = [this] {
    const auto room = input_.room();
    const auto least = input_.large_bytes() > 0 ? std::min(room.size(), piece_bytes) : 1;
    return stream_.tryRead(room.data(), least, room.size());
  };
  const bool is_guarded = options_.guard != nullptr && input_.large_bytes() > piece_bytes;
  reading_.await(is_guarded ? options_.guard->read_large(input_.large_bytes(), read) : read());
}

void rpc_connection::dispatch(std::string_view message) {
  capnp::ReaderOptions limits;
  limits.traversalLimitInWords = std::exchange(bytes_max_, 0) / sizeof(capnp::word);
  capnp::FlatArrayMessageReader reader{message_words(message), limits};
  const auto root = reader.getRoot<capnp::AnyStruct>();
  if (options_.guard != nullptr)
    options_.guard->received(root.as<capnp::rpc::Message>(), output_);
  if (const auto frame = root.as<wire::StreamFrame>(); frame.getMarker() == wire::STREAM_MARKER) {
    calls_->take(frame, message.size());
    return next_turn_.schedule();
  }
  kj::Own<capnp::IncomingRpcMessage> kept =
      kj::heap<incoming_message>(input_.take(message), limits);
  std::exchange(receiver_, nullptr)->fulfill(kj::mv(kept));
}

} // namespace waybill
