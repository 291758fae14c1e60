// A consumer's credit, shared out among the partitions that it reads. Together they never have more
// out than the whole credit. Pure. Source: docs/internals/delivery.md.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace waybill {

/// The most that a partition may have out at once. Bytes are shared in proportion to messages. A
/// partition that has nothing out may send one message of any size.
struct credit_share {
  std::uint32_t messages = 0;
  std::uint64_t bytes = 0;
  friend bool operator==(const credit_share&, const credit_share&) = default;
};

/// Invariant: the shares add up to at most the whole credit. A partition counts with its share or
/// with its messages out, whichever is more. A share is lowered in two steps: `rebalance` asks, and
/// `confirmed` records the partition's agreement. Only then does the freed credit go to other
/// partitions.
class credit_shares {
public:
  /// @pre partitions >= 1 and messages >= 1
  credit_shares(std::size_t partitions, std::uint32_t messages, std::uint64_t bytes);
  [[nodiscard]] credit_share share(std::size_t partition) const;

  void delivered(std::size_t partition, std::uint32_t messages, std::uint64_t bytes = 0);
  void released(std::size_t partition, std::uint32_t messages, std::uint64_t bytes = 0);
  /// The partition's leader has ended: its messages are no longer out, and it needs to confirm
  /// nothing.
  void forgotten(std::size_t partition);

  struct change {
    std::size_t partition = 0;
    credit_share share;
  };
  /// The new shares to send: idle partitions hand credit back, and busy ones get the free credit.
  /// Call now and then.
  [[nodiscard]] std::vector<change> rebalance();
  /// The partition has agreed to the last share that it was sent.
  void confirmed(std::size_t partition);
  /// Changes the whole credit. A single partition gets it at once; several shrink or grow at the
  /// next `rebalance`.
  void resize(std::uint32_t messages, std::uint64_t bytes);
  /// There are so many partitions now. The new ones get their shares at the next `rebalance`.
  void add_partitions(std::size_t count) {
    parts_.resize(count);
    resize(messages_, bytes_);
  }
  /// Whether `rebalance` may have something to do: a partition wants more than it has.
  [[nodiscard]] bool wanting() const;
  [[nodiscard]] std::uint64_t out() const noexcept { return static_cast<std::uint64_t>(sums_.out); }

private:
  struct part {
    std::uint32_t share = 0;                ///< as sent to the partition
    std::optional<std::uint32_t> lowered{}; ///< a lower share, sent but not yet confirmed
    std::uint32_t out = 0;
    std::uint64_t out_bytes = 0;
  };
  /// Sums over all partitions. Updated with each change, because there may be thousands.
  struct sums {
    std::int64_t used = 0; ///< the shares, or the messages out where those are more
    std::int64_t out = 0;
    std::int64_t starved = 0; ///< partitions without any share
    std::int64_t working = 0; ///< busy partitions
    std::int64_t lowered = 0; ///< partitions with an unconfirmed lower share
  };
  [[nodiscard]] bool busy(const part& p) const;
  [[nodiscard]] std::uint32_t twice_out(const part& p) const;
  template <class Change>
  void alter(std::size_t partition, Change change);
  void count(const part& p, int by);
  void lower(std::size_t partition, std::uint32_t to, std::vector<change>& changes);
  [[nodiscard]] std::uint64_t bytes_of(std::uint32_t messages) const;
  void make_room(std::uint32_t fair, std::vector<change>& changes);
  void give_free(std::vector<change>& changes);

  std::uint32_t messages_;
  std::uint64_t bytes_;
  std::vector<part> parts_;
  sums sums_;
  /// Where the rotation goes on when partitions outnumber the credit.
  std::size_t next_starved_ = 0;
};

} // namespace waybill
