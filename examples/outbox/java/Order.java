// Stores each order and its message in one transaction.
import java.sql.*;

public class Order {
  public static void main(String[] keys) throws SQLException {
    try (var db = DriverManager.getConnection(System.getenv("JDBC"));
         var order = db.prepareStatement("INSERT INTO orders (order_key) VALUES (?)");
         var send = db.prepareStatement("SELECT waybill_send('orders', ?, ?)")) {
      db.setAutoCommit(false);
      for (var key : keys) {
        order.setString(1, key);
        order.execute();
        send.setString(1, key);
        send.setString(2, "{\"boxes\": 2}");
        send.execute();
        db.commit();
      }
    }
  }
}
