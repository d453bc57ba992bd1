<application units="apache2.service php*-fpm.service">
  <data path="/var/lib/php/sessions"/>
</application>
