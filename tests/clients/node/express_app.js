// express_app.js ENDPOINTS TLS_DIR: a site with the sessions of express-session. Prints its port.

const express = require("express");
const session = require("express-session");
const { SlipstreamStore } = require("slipstream-kv/express");

const [endpoints, tlsDir] = process.argv.slice(2);
const app = express();
app.use(
  session({
    store: new SlipstreamStore(endpoints, { tlsDir, timeoutMs: 30_000 }),
    secret: "of a test",
    cookie: { maxAge: 3_600_000 },
    resave: false,
    saveUninitialized: false,
  }),
);

app.get("/login", (request, response, next) => {
  request.session.regenerate((error) => {
    if (error) return next(error);
    request.session.user = request.query.user;
    response.end();
  });
});
// A session that has not changed is touched.
app.get("/whoami", (request, response) => response.end(request.session.user ?? "nobody"));
// One that has is saved.
app.get("/buy", (request, response) => {
  request.session.cart = (request.session.cart ?? 0) + 1;
  response.end(String(request.session.cart));
});
app.get("/logout", (request, response, next) => {
  request.session.destroy((error) => (error ? next(error) : response.end()));
});

const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));
