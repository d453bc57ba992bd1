<application units="openvpn@*.service openvpn-server@*.service">
  <!-- The sample configuration keeps the clients' addresses there. -->
  <data path="/var/log/openvpn"/>
</application>
