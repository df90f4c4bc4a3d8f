// express_site.js ENDPOINTS OPTIONS: a site as sessions_test.py needs it. Prints its port.

const express = require("express");
const session = require("express-session");
const { SlipstreamStore } = require("slipstream-kv/express");

const options = JSON.parse(process.argv[3]);
const store = new SlipstreamStore(process.argv[2], {
  tlsDir: options.tls_dir,
  timeoutMs: options.timeout * 1000,
  maxAgeMs: options.max_age && options.max_age * 1000,
  level: options.level,
});
const cookie = { maxAge: options.lifetime * 1000 };

const app = express();
app.use(express.urlencoded());
app.use(session({ store, cookie, secret: "of a test", resave: false, saveUninitialized: false }));
app.post("/login", (request, _, next) => request.session.regenerate(next));
app.post("/logout", (request, _, next) => request.session.destroy(next));
app.post("/save", ({ session, body }, _, next) => {
  if (!body.early) return next();
  session.cart = body.cart;
  session.save(next);
});
app.use(({ session = {}, body: { lifetime, early, ...fields } = {} }, response) => {
  Object.assign(session, fields);
  if (lifetime) session.cookie.maxAge = lifetime * 1000;
  response.json({ user: session.user, cart: session.cart });
});

const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));
