# Arguments: SECONDS ADDRESS... Sets a blackhole route to each IPv4 address, prints "cut", and removes the routes after
# that time or at SIGTERM. It speaks rtnetlink(7) itself, because images have no "ip".
use strict;
use constant { AF_INET => 2, AF_NETLINK => 16, SOCK_RAW => 3, ESRCH => 3 };
use constant { NEW_ROUTE => 24, DELETE_ROUTE => 25, REQUEST_WITH_ACK => 0x5, CREATE_OR_REPLACE => 0x500 };
use constant { MAIN_TABLE => 254, STATIC => 4, BLACKHOLE => 6, DESTINATION => 1 };

my $left = shift;
$SIG{TERM} = sub { $left = 0 };
$| = 1;

# Returns the error, if there is one.
sub request {
  my ($type, $flags, $address) = @_;
  socket my $link, AF_NETLINK, SOCK_RAW, 0 or return "$!";
  my $body = pack('CC x2 CC x C x4', AF_INET, 32, MAIN_TABLE, STATIC, BLACKHOLE)
    . pack('SS C4', 8, DESTINATION, split /\./, $address);
  syswrite $link, pack('LSS x8', 16 + length $body, $type, REQUEST_WITH_ACK | $flags) . $body or return "$!";
  sysread $link, my $reply, 1024 or return "$!";
  $! = -unpack 'x16 l', $reply;
  return $! == 0 || $! == ESRCH ? () : "$!";
}

my ($error) = map { request(NEW_ROUTE, CREATE_OR_REPLACE, $_) } @ARGV;
print $error // 'cut', "\n";
sleep 1 while $left-- > 0;
request(DELETE_ROUTE, 0, $_) for @ARGV;
