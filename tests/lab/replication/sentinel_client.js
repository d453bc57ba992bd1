// Writes through a Sentinel with node-redis or ioredis, and prints the address of the server that took each write.
const [library, password, ...hosts] = process.argv.slice(2);
const sentinels = hosts.map((host) => ({ host, port: 26379 }));
const ignore = () => {};

async function connect() {
  if (library === "ioredis") {
    const Redis = require("ioredis");
    const options = { name: "db", sentinels, password, failoverDetector: true, connectTimeout: 1000, maxRetriesPerRequest: null };
    const client = new Redis({ ...options, sentinelCommandTimeout: 1000 }).on("error", ignore);
    return (words) => client.call(...words);
  }
  const options = { name: "db", sentinelRootNodes: sentinels, nodeClientOptions: { password } };
  const timeouts = { scanInterval: 1000, sentinelClientOptions: { socket: { connectTimeout: 500 } } };
  const client = require("redis").createSentinel({ ...options, ...timeouts });
  await client.on("error", ignore).connect();
  return (words) => client.sendCommand(false, words);
}

connect().then((send) => {
  const write = async () => {
    await send(["INCR", library]);
    console.log(/laddr=([^:]+)/.exec(await send(["CLIENT", "INFO"]))[1]);
  };
  setInterval(() => write().catch(ignore), 200);
});
