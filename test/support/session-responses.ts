/**
 * Responses to four-letter words from ZooKeeper 3.8.0 and 3.9.3, which differ only in ids and addresses. They come from
 * a leader and a follower. The follower has one client, which has two ephemeral nodes, and watches one node and the
 * children of another.
 */
export const SESSION = '0x100000912c60000';

export const FOLLOWER = {
  cons: ` /127.0.0.1:51070[0](queued=0,recved=1,sent=0)
 /172.18.0.5:48842[1](queued=0,recved=6,sent=6,sid=0x100000912c60000,lop=PING,est=1797487377923,to=30000,lcxid=0x4,lzxid=0x100000003,lresp=606144,llat=3,minlat=0,avglat=14,maxlat=52)

`,
  dump: `SessionTracker dump:
Global Sessions(1):
0x100000912c60000\t30000ms
ephemeral nodes dump:
Sessions with Ephemerals (1):
0x100000912c60000:
\t/app-2
\t/app-1
Connections dump:
Connections Sets (2)/(2):
1 expire at Thu Dec 17 06:03:31 GMT 2026:
\tip: /127.0.0.1:51080 sessionId: 0x0
1 expire at Thu Dec 17 06:03:41 GMT 2026:
\tip: /172.18.0.5:48842 sessionId: 0x100000912c60000
`,
  wchc: `0x100000912c60000
\t/app-1

`,
} as const;

export const LEADER = {
  cons: ` /127.0.0.1:42858[0](queued=0,recved=1,sent=0)

`,
  dump: `SessionTracker dump:
Session Sets (3)/(1):
0 expire at Thu Dec 17 06:03:27 GMT 2026:
0 expire at Thu Dec 17 06:03:29 GMT 2026:
1 expire at Thu Dec 17 06:03:39 GMT 2026:
\t0x100000912c60000
ephemeral nodes dump:
Sessions with Ephemerals (1):
0x100000912c60000:
\t/app-2
\t/app-1
Connections dump:
Connections Sets (2)/(1):
0 expire at Thu Dec 17 06:03:21 GMT 2026:
1 expire at Thu Dec 17 06:03:31 GMT 2026:
\tip: /127.0.0.1:42868 sessionId: 0x0
`,
  wchc: '\n',
} as const;
