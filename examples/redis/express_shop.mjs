// An Express application that keeps its sessions in Redis. README.md says how to run it.

import { promisify } from "node:util";
import { RedisStore } from "connect-redis";
import express from "express";
import session from "express-session";
import { createClient } from "redis";

const { REDIS_PASSWORD, SECRET, PORT } = process.env;

const client = createClient({ url: `rediss://:${REDIS_PASSWORD}@localhost:6379` });
// With a listener, the client outlasts a lost connection and makes a new one.
client.on("error", (error) => console.error(error.message));
const store = new RedisStore({ client: await client.connect() });

// An answer waits for these calls, so that it tells of their errors.
const call = (request, method) => promisify(request.session[method]).call(request.session);

function account(request, response) {
  response.json({ user: request.session?.user ?? null, cart: request.session?.cart ?? null });
}

const cookie = { maxAge: 30 * 60 * 1000, sameSite: "lax" };
express()
  .use(express.urlencoded({ extended: false }))
  .use(session({ store, cookie, secret: SECRET, resave: false, saveUninitialized: false }))
  .get("/account", account)
  .post("/login", async (request, response) => {
    // Check the password here.
    await call(request, "regenerate");
    request.session.user = request.body.user;
    await call(request, "save");
    account(request, response);
  })
  .post("/cart", async (request, response) => {
    if (request.session.user) {
      request.session.cart = request.body.cart;
      await call(request, "save");
    }
    account(request, response);
  })
  .post("/logout", async (request, response) => {
    await call(request, "destroy");
    account(request, response);
  })
  .listen(PORT);
