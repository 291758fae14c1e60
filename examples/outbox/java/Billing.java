// A web server for `waybill consume --post` that charges each order once.
import com.sun.net.httpserver.*;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.sql.*;

public class Billing {
  static void charge(Headers headers, String body) throws SQLException {
    try (var db = DriverManager.getConnection(System.getenv("JDBC")); // or from your pool
         var record = db.prepareStatement("INSERT INTO waybill_inbox (grp, log, first) VALUES (?, ?, ?)");
         var work = db.prepareStatement("INSERT INTO charges (order_key, boxes) VALUES (?, (?::json ->> 'boxes')::int)")) {
      db.setAutoCommit(false);
      record.setString(1, headers.getFirst("Waybill-Group"));
      record.setString(2, headers.getFirst("Waybill-Log"));
      record.setLong(3, Long.parseLong(headers.getFirst("Waybill-Place")));
      try {
        record.execute();
      } catch (SQLException e) {
        if (!"23505".equals(e.getSQLState())) throw e;
        db.rollback(); // done before
        return;
      }
      work.setString(1, URLDecoder.decode(headers.getFirst("Waybill-Key"), StandardCharsets.UTF_8));
      work.setString(2, body);
      work.execute();
      db.commit();
    }
  }

  static int answer(HttpExchange request) {
    if (!request.getRequestMethod().equals("POST")) return 405;
    try {
      charge(request.getRequestHeaders(), new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
      return 204;
    } catch (Exception e) {
      e.printStackTrace();
      // While the database is away, 503 lets messages wait without using up their attempts.
      return e instanceof SQLException sql && String.valueOf(sql.getSQLState()).matches("(08|57P).*") ? 503 : 500;
    }
  }

  public static void main(String[] words) throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT"))), 0);
    server.createContext("/orders", request -> {
      request.sendResponseHeaders(answer(request), -1);
      request.close();
    });
    server.start();
  }
}
