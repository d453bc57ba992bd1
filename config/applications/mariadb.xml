<application units="mariadb.service mysql.service">
  <client library="libmariadb.so*"/>
  <client library="libmysqlclient.so*"/>
  <client library="mysqli.so"/>
  <client library="pdo_mysql.so"/>
  <files path="/etc/mysql"/>
  <files path="/etc/my.cnf"/>
  <files path="/etc/my.cnf.d"/>
</application>
