/** Lets the type check pass when the optional package is not installed. `library.ts` has the types that zkd uses. */
declare module 'zookeeper' {
  const client: unknown;
  export default client;
}
