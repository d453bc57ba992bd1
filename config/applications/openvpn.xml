<application units="openvpn@*.service openvpn-server@*.service">
  <advice text="With UDP, add 'multihome' to OpenVPN's configuration, so that it replies from the group's address."/>
</application>
