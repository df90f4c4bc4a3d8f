// An Express application that keeps its sessions in Slipstream. README.md says how to run it.

import express from "express";
import session from "express-session";
import { SlipstreamStore } from "slipstream-kv/express";

const { NODES, SECRET, PORT, TIMEOUT = 10 } = process.env;

const app = express();
app.use(express.urlencoded({ extended: false }));
app.use(
  session({
    store: new SlipstreamStore(NODES, { tlsDir: "app", timeoutMs: TIMEOUT * 1000 }),
    secret: SECRET,
    // A session ends half an hour after its last request.
    cookie: { maxAge: 30 * 60 * 1000, sameSite: "lax" },
    rolling: true,
    // Only a request that changes its session saves it.
    resave: false,
    saveUninitialized: false,
  }),
);

function account(request, response) {
  response.json({ user: request.session?.user ?? null, cart: request.session?.cart ?? null });
}

app.get("/account", account);

app.post("/login", (request, response, next) => {
  // Check the password here.
  request.session.regenerate((error) => {
    if (error) return next(error);
    request.session.user = request.body.user;
    // Without this, Express sends the cookie while the session is still being saved.
    request.session.save((error) => (error ? next(error) : account(request, response)));
  });
});

app.post("/cart", (request, response) => {
  if (request.session.user) request.session.cart = request.body.cart;
  account(request, response);
});

app.post("/logout", (request, response, next) => {
  request.session.destroy((error) => (error ? next(error) : account(request, response)));
});

app.listen(PORT);
